// The durable log alone: append, close, open again.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openLog } from "@dister/log";

const directory = mkdtempSync(join(tmpdir(), "dister-example-"));
const open = () => openLog({ directory });

let log = await open();
const payload = new TextEncoder().encode("survives power loss");
await log.append({ entries: [{ index: 1, payload }] });
await log.close();

log = await open();
const [entry] = log.read(1);
console.log(new TextDecoder().decode(entry.payload));
await log.close();
rmSync(directory, { recursive: true });
// prints: survives power loss
