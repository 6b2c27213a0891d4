import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NodeFileSystem, openLog } from "@dister/log";
import { stateOf, usability } from "@dister/model/services";
import { encodeCommand, openStore } from "@dister/store";
import { backupStream, STATE_VERSION } from "@dister/store/internal";
import { type Command, type Config, ENTRY_KIND, type LogEntry, NO_LOGGER } from "@dister/types";
import { encodeMembership, membershipOf } from "@dister/types/internal";
import { CONFIG_DEFAULTS, ServiceSpecSchema } from "@dister/types/internal/schemas";
import { afterEach, beforeEach, expect, it } from "vitest";
import { offlineParts } from "../src/offline/offline-parts.ts";
import { restore } from "../src/offline/restore.ts";

// Key derivation is slow by design, and 10,000 instances take seconds on a busy machine.
const TIME_MS = 1_790_000_000_000;
const disk = new NodeFileSystem();
const TUNING = { preallocateBytes: 64 * 1024 };

let directory: string;
let config: Config;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-restored-"));
  config = { ...CONFIG_DEFAULTS, Group: "g", MinNode: 1, SavePath: join(directory, "data") };
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const openMemory = () => openStore({ path: ":memory:", logger: NO_LOGGER });

function entry(index: number, command: Command): LogEntry {
  const payload = encodeCommand({ requestId: `r${index}`, timeMs: TIME_MS, wallMs: 0, command });
  return { index, term: 3, r: 7, kind: ENTRY_KIND.command, payload };
}

/** Creates a backup of the state after these commands, with the configured secret. */
async function backupOf(commands: readonly Command[], timeMs = TIME_MS): Promise<string> {
  const store = await openMemory();
  await store.apply(commands.map((command, at) => entry(at + 1, command)));
  // A backup has the state version of its membership.
  await store.apply([
    {
      index: commands.length + 1,
      term: 3,
      r: 7,
      kind: ENTRY_KIND.membership,
      payload: encodeMembership(membershipOf([], STATE_VERSION)),
    },
  ]);
  const facts = {
    group: "g",
    cluster: "00000000000000CC",
    node: "00000000000000A1",
    version: "0",
    timeMs,
    logId: store.appliedLogId(),
    keys: store.kvCount(),
    services: store.services().length,
    ...(config.Secret === "" ? { secrets: "none" as const } : { secrets: "encrypted" as const, salt: "5a".repeat(16) }),
  };
  const parts: Uint8Array[] = [];
  for await (const part of backupStream(await store.snapshot(), facts, "s3cret")) parts.push(part);
  const path = join(directory, "backup");
  writeFileSync(path, Buffer.concat(parts));
  await store.close();
  return path;
}

/** The state of a restored node after it has applied its log. */
async function restoredFrom(commands: readonly Command[], withoutPasswords = false, timeMs = TIME_MS) {
  const from = await backupOf(commands, timeMs);
  const {
    node: nodeId,
    cluster: clusterId,
    directory: made,
    passwords,
  } = await restore(offlineParts(disk, TUNING), { from, config, otherGroup: false, withoutPasswords });
  const identity = { group: "g", nodeId, clusterId };
  const log = await openLog({ ...TUNING, directory: join(made, "log"), identity, fileSystem: disk, logger: NO_LOGGER });
  const store = await openStore({ path: join(made, "state.db"), logger: NO_LOGGER });
  const entries = log.read(store.applied().index + 1, log.lastIndex() + 1, 2 ** 30);
  const outcomes = await store.apply(entries);
  expect(outcomes.filter((outcome) => outcome?.error !== undefined)).toEqual([]);
  const services = store.services();
  await store.close();
  await log.close();
  return { services, passwords, commands: outcomes.filter((outcome) => outcome !== undefined).length };
}

const service = (name: string, instances: object[]) => ServiceSpecSchema.parse({ name, instances });
const found = (name: string, ids: readonly string[], status: 0 | 1): Command => ({
  type: "serviceStatus",
  changes: ids.map((id) => ({
    service: name,
    id,
    check: "1",
    definedIndex: 1,
    status: status === 1 ? "passing" : "critical",
  })),
});

it("the instances of an old backup are unchecked and no last resort, and keep start and mode", async () => {
  const at = { host: "h", port: 1 };
  const starts = { ...at, start: "passing" };
  const node = [
    { ...at, id: "was passing" },
    { ...at, id: "was critical" },
    { ...starts, id: "starts passing, was critical" },
    { ...starts, id: "starts passing, was never checked" },
    { ...at, id: "is draining" },
    { ...starts, id: "is in maintenance" },
  ].map((one) => ({ ...one, id: one.id.replaceAll(/[ ,]+/g, "-") }));
  const ids = node.map(({ id }) => id);
  const checked = ids.filter((id) => !id.includes("never"));
  const { services } = await restoredFrom([
    { type: "serviceSet", services: [service("s", node)] },
    found("s", checked, 1),
    found("s", checked.slice(1), 0),
    {
      type: "instanceMode",
      changes: [
        { service: "s", id: "is-draining", mode: "draining" },
        { service: "s", id: "is-in-maintenance", mode: "maintenance" },
      ],
    },
  ]);
  const [restored] = services;
  expect(restored!.instances.map((one) => [one.id, stateOf(one), usability(one)])).toEqual([
    ["was-passing", "unknown", "none"],
    ["was-critical", "unknown", "none"],
    ["starts-passing-was-critical", "unknown", "healthy"],
    ["starts-passing-was-never-checked", "unknown", "healthy"],
    ["is-draining", "draining", "none"],
    ["is-in-maintenance", "maintenance", "none"],
  ]);
});

it.each([
  [9, "lastResort"],
  [11, "none"],
])(
  "after the restore of a backup that is %d minutes old, the usability of what was in use is %s",
  async (minutes, used) => {
    const instances = ["was-passing", "also-passing", "was-critical"].map((id) => ({ id, host: "h", port: 1 }));
    const strict = { ...service("strict", instances), lastResort: false };
    const { services } = await restoredFrom(
      [
        { type: "serviceSet", services: [service("s", instances), strict] },
        ...["s", "strict"].flatMap((name) => [
          found(name, ["was-passing", "also-passing"], 1),
          found(name, ["was-critical"], 0),
        ]),
      ],
      false,
      Date.now() - minutes * 60_000,
    );
    expect(services.map((one) => one.instances.map(usability))).toEqual([
      [used, used, "none"],
      ["none", "none", "none"],
    ]);
    expect(services.flatMap((one) => one.instances.map(({ checkStates }) => checkStates[0]!.status))).toEqual(
      Array(6).fill("unknown"),
    );
  },
);

it("restored instances of a service that requires several commands are unchecked", async () => {
  const node = Array.from({ length: 10_000 }, (_, at) => ({ host: `10.0.${at >> 8}.${at & 255}`, port: 80 }));
  const config = service("large", node);
  const ids = config.instances.map(({ id }) => id);
  const { services, commands } = await restoredFrom([
    { type: "serviceSet", services: [config] },
    found("large", ids, 1),
    found("large", ids.slice(0, 9_000), 0),
  ]);
  expect(commands).toBe(2);
  expect(services[0]!.instances.filter((one) => one.health !== "unknown")).toEqual([]);
});

it("a restore of unchecked instances adds no status commands", async () => {
  const { services, commands } = await restoredFrom([
    { type: "serviceSet", services: [service("s", [{ host: "h", port: 1 }])] },
  ]);
  expect([services.length, commands]).toEqual([1, 0]);
});

it("a password is restored with any key in Secret, or omitted on request", async () => {
  config.Secret = ["newer", "s3cret", "older"];
  const database = ServiceSpecSchema.parse({
    name: "db",
    instances: [{ host: "127.0.0.1", port: 1, checks: [{ type: "mysql", user: "u", pass: "hunter2" }] }],
  });
  const commands: readonly Command[] = [{ type: "serviceSet", services: [database] }];
  const { services, passwords } = await restoredFrom(commands);
  expect([services[0]!.instances[0]!.checks[0]!.pass, passwords]).toEqual(["hunter2", "restored"]);

  rmSync(config.SavePath, { recursive: true });
  const without = await restoredFrom(commands, true);
  expect([without.services[0]!.instances[0]!.checks[0]!.pass, without.passwords]).toEqual([undefined, "omitted"]);
});

it.each([
  ["", "nothing for encrypted passwords"],
  ["another", "a key that does not decrypt the passwords of service db"],
])("a restore of encrypted passwords fails with the Secret %j and leaves no data directory", async (secret, got) => {
  config.Secret = "s3cret";
  const database = {
    name: "db",
    instances: [{ host: "127.0.0.1", port: 1, checks: [{ type: "mysql", user: "u", pass: "hunter2" }] }],
  };
  const from = await backupOf([{ type: "serviceSet", services: [ServiceSpecSchema.parse(database)] }]);
  config.Secret = secret;
  const restoring = restore(offlineParts(disk, TUNING), { from, config, otherGroup: false, withoutPasswords: false });
  await expect(restoring).rejects.toMatchObject({ code: "DISTER_ERR_CONFIG", details: { key: "Secret", got } });
  expect(existsSync(config.SavePath) && readdirSync(config.SavePath)).toEqual(secret === "" ? false : []);
});
