// Runs in its own namespaces: freezes a disk in the given directory, blocks a process on it, prints "blocked", and waits to be killed.
// Prints nothing if this machine cannot freeze a disk.
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { canFreeze, freeze } from "../src/freezer.ts";
import { runInSandbox } from "../src/sandbox.ts";
import { bestDiskKind, SmallDisk } from "../src/small-disk.ts";
import { waitFor } from "../src/wait-for.ts";

const directory = process.argv[2]!;
const code = await runInSandbox({ ownNetwork: false });
if (code !== undefined || bestDiskKind(directory) !== "ext4" || !canFreeze()) process.exit(code ?? 0);

const disk = new SmallDisk("ext4", join(directory, "disk"));
disk.mount();
if ((await freeze(join(disk.path, "lost+found"))) !== undefined)
  console.log("frozen by a directory that is no mount point");
await freeze(disk.path);
const writer = spawn("touch", [join(disk.path, "file")], { stdio: "inherit" });
const isBlocked = (): boolean => readFileSync(`/proc/${writer.pid}/stat`, "utf8").includes(") D ");
if (await waitFor(isBlocked, 30_000)) console.log("blocked");
