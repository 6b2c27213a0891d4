// Saves a data directory and a backup of the present state version, which every later release must read. Run by `pnpm fixtures:update`.
import { mkdirSync, readdirSync, rmSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { IdentityFile } from "@dister/server";
import { encodeCommand, type Store } from "@dister/store";
import { backupStream, STATE_VERSION } from "@dister/store/internal";
import { type Command, ENTRY_KIND, type LogEntry, ROLE } from "@dister/types";
import { DEFAULT_PORTS, encodeMembership, membershipOf } from "@dister/types/internal";
import { offlineParts } from "../../src/offline/offline-parts.ts";
import { VERSION } from "../../src/version.ts";
import { SAMPLES, SECRET } from "./samples.ts";
import { describeState, openSavedLog, SAVED_NODE, savedDirectory } from "./saved-data.ts";

const WALL_MS = 1_790_000_000_000;

const parts = offlineParts();
const saved = savedDirectory(STATE_VERSION);
const directory = join(saved, "data");
rmSync(saved, { recursive: true, force: true });
mkdirSync(directory, { recursive: true });

const { nodeId, clusterId, group } = SAVED_NODE;
const address = { host: "127.0.0.1", ports: DEFAULT_PORTS };
const membership = membershipOf(
  [{ id: nodeId, name: "node1", role: ROLE.server, voter: true, address }],
  STATE_VERSION,
);
const identity = { ...SAVED_NODE, accepted: { clusterId, membership }, logMade: true, agentKey: "0".repeat(32) };
IdentityFile.make({ fileSystem: parts.fileSystem, directory, identity });

const store = await parts.openStore(join(directory, "state.db"));
const entries: LogEntry[] = [
  { index: 1, term: 1, r: 0, kind: ENTRY_KIND.membership, payload: encodeMembership(membership) },
];
await store.apply(entries);
for (const [type, samples] of Object.entries(SAMPLES)) {
  for (const fields of samples) {
    const [outcome] = await store.apply([addEntry({ type, ...fields } as Command)]);
    if (outcome!.error !== undefined) throw new Error(`the sample of ${type} is rejected: ${JSON.stringify(outcome)}`);
  }
}
await writeFile(join(saved, "state.json"), `${JSON.stringify(await describeState(store), null, 2)}\n`);
await writeFile(join(saved, "backup"), await backupOf(store));
// As after a crash, the last entry is only in the log.
addEntry({ type: "kvSet", pairs: [["last", "in the log"]] });
await store.close();

const log = await openSavedLog(directory);
await log.append({ entries });
await log.append({ entries: [], hardState: { term: 1, vote: nodeId, commit: entries.length } });
await log.close();
for (const name of readdirSync(directory, { recursive: true, encoding: "utf8" })) {
  if (/^lock|\.lock$/.test(basename(name))) rmSync(join(directory, name));
}

function addEntry(command: Command): LogEntry {
  const index = entries.length + 1;
  const { tokens, rulesIndex } = store.access();
  const caller = tokens.size > 0 && { authorization: { token: "root", rulesIndex } };
  const payload = encodeCommand({ requestId: `r${index}`, timeMs: index, wallMs: WALL_MS + index, command, ...caller });
  entries.push({ index, term: 1, r: 0, kind: ENTRY_KIND.command, payload });
  return entries.at(-1)!;
}

async function backupOf(state: Store): Promise<AsyncIterable<Uint8Array>> {
  const origin = { group, cluster: clusterId, node: nodeId, version: VERSION, timeMs: WALL_MS };
  const counts = { logId: state.appliedLogId(), keys: state.kvCount(), services: state.services().length };
  const facts = { ...origin, ...counts, secrets: "encrypted", salt: "0".repeat(32) } as const;
  return backupStream(await state.snapshot(), facts, SECRET);
}
