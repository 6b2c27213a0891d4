import { statSync } from "node:fs";
import { isLastResort } from "@dister/model/services";
import { type Command, LIMITS, type ServiceSpec } from "@dister/types";
import { beforeEach, expect, test } from "vitest";
import { encodeCommand, stateHash } from "../src/index.ts";
import { openForWriting } from "../src/sqlite/database.ts";
import { result } from "./check.ts";
import { commandEntry, open, openReader, textOf, transfer } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

let directory: ReturnType<typeof temporaryDirectory>;
beforeEach(() => {
  directory = temporaryDirectory();
});

const COUNT = LIMITS.serviceInstancesMax;
const CHECKS = { weight: 100, checks: [{ type: "tcp" as const }] };
const ids = Array.from({ length: COUNT }, (_, at) => `10.0.${at >> 8}.${at & 255}:80`);
/** Each instance has about 600 bytes of metadata, so that the definition is nearly as large as possible. */
const config: ServiceSpec = {
  name: "web",
  instances: ids.map((id, at) => ({ id, host: "h", port: 80, meta: { about: textOf(at, 600) }, ...CHECKS })),
};
const DEFINITION_BYTES = JSON.stringify(config).length;

/** Sets a status for each of these instances. */
function status(to: 0 | 1, of: readonly string[]): Command {
  return {
    type: "serviceStatus",
    changes: of.map((id) => ({ service: "web", id, definedIndex: 1, ...result(to) })),
  };
}

test("a change of one instance writes the row of no other instance", async () => {
  const path = directory.file("state.db");
  const store = await open(path);
  await store.apply([commandEntry(1, { type: "serviceSet", services: [config] })]);
  await store.checkpoint();
  const other = openForWriting(path);
  // Any write would replace this marker.
  other.exec("UPDATE instance SET cell = 'untouched'");
  const commands: Command[] = [
    status(1, [ids[5]!]),
    mode("draining", ids[6]!),
    { type: "instanceSet", services: [{ ...config, instances: [config.instances[7]!] }] },
    { type: "instanceDelete", instances: [{ service: "web", id: ids[0]! }] },
  ];
  await store.apply(commands.map((command, at) => commandEntry(2 + at, command)));
  await store.checkpoint();
  const written = other.prepare("SELECT key FROM instance WHERE cell != 'untouched'").pluck().all();
  expect(written).toEqual(ids.slice(5, 8).map((id) => `web/${id}`));
  expect(other.prepare("SELECT count(*) FROM instance").pluck().get()).toBe(COUNT - 1);
  other.close();
});

test("a deleted service leaves no rows, whichever command deletes it", async () => {
  const path = directory.file("state.db");
  const one = (name: string): ServiceSpec => ({ ...config, name, instances: [config.instances[0]!] });
  let store = await open(path);
  await store.apply([
    commandEntry(1, { type: "serviceSet", services: [one("a"), one("b"), one("c")] }),
    commandEntry(2, { type: "serviceDelete", names: ["a"] }),
    commandEntry(3, { type: "instanceDelete", instances: [{ service: "b", id: ids[0]! }] }),
  ]);
  await store.close();
  store = await open(path);
  expect(store.services().map(({ name }) => name)).toEqual(["c"]);
});

test("a status change in a service with 10,000 instances writes a few pages", async () => {
  const path = directory.file("state.db");
  const written = () => statSync(`${path}-wal`).size;
  let store = await open(path);
  expect(DEFINITION_BYTES).toBeGreaterThan(LIMITS.serviceBytesMax - 400_000);
  await store.apply([commandEntry(1, { type: "serviceSet", services: [config] })]);
  // After reopening, the write-ahead log contains only later writes, and all of them during a read.
  await store.close();
  store = await open(path);
  const reader = openReader(path);
  for (const [at, command] of [status(1, [ids[5]!]), status(0, [ids[5]!]), mode("draining", ids[6]!)].entries()) {
    const before = written();
    await store.apply([commandEntry(2 + at, command)]);
    await store.checkpoint();
    expect(written() - before).toBeLessThan(DEFINITION_BYTES / 50);
    expect(written() - before).toBeGreaterThan(0);
  }
  reader.close();
});

test("10,000 instances with their states are unchanged after a restart and a snapshot", async () => {
  const path = directory.file("state.db");
  let store = await open(path);
  // All but one fail, some are draining or in maintenance, so that every kind of state exists.
  await store.apply([
    commandEntry(1, { type: "serviceSet", services: [config] }),
    commandEntry(2, status(1, ids)),
    commandEntry(3, mode("draining", ...ids.slice(0, 10))),
    commandEntry(4, mode("maintenance", ...ids.slice(10, 20))),
    commandEntry(5, status(0, ids.slice(1)), { timeMs: 1_790_000_100_000 }),
  ]);
  const before = store.service("web")!;
  expect(before.instances.filter(isLastResort)).toHaveLength(COUNT - 20);
  const hash = await stateHash(store);
  await store.close();
  store = await open(path);
  expect(store.service("web")).toEqual(before);
  expect(await stateHash(store)).toBe(hash);

  const restored = await open(directory.file("restored.db"));
  await transfer(store, restored);
  expect(restored.service("web")).toEqual(before);
  expect(await stateHash(restored)).toBe(hash);
  // Both stores continue identically.
  const next = commandEntry(6, status(1, ids.slice(0, 9_000)), { timeMs: 1_790_000_200_000 });
  for (const one of [store, restored]) await one.apply([next]);
  expect(restored.services()).toEqual(store.services());
  expect(restored.service("web")!.instances.filter(isLastResort)).toHaveLength(COUNT - 9_000);
  expect(await stateHash(restored)).toBe(await stateHash(store));
});

test("a command can contain every instance of the largest service with the longest ids", () => {
  const longest = Array.from({ length: COUNT }, (_, at) => `${at}`.padStart(LIMITS.instanceIdCharsMax, "x"));
  const stamped = (command: Command) => ({ requestId: "r", timeMs: 1, wallMs: 1, command });
  expect(() => encodeCommand(stamped(status(1, longest)))).not.toThrow();
  expect(() => encodeCommand(stamped(mode("draining", ...longest)))).not.toThrow();
});

function mode(to: "draining" | "maintenance", ...of: string[]): Command {
  return { type: "instanceMode", changes: of.map((id) => ({ service: "web", id, mode: to })) };
}
