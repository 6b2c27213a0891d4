// Calls every public function with the wrong values that JavaScript allows.
import { SeededRng } from "@dister/testing";
import { drawWrongCall, publicFunctions, type WrongCall, worksOrIsRefused, wrongCalls } from "@dister/testing/internal";
import { type Command, type GivenEntry, isDisterError, NO_LOGGER } from "@dister/types";
import type { TxnCommand } from "@dister/types/internal";
import { expect, test } from "vitest";
import * as entry from "../src/index.ts";
import { decodeCommand, encodeCommand, openStore, type Store, stateHash } from "../src/index.ts";
import * as internal from "../src/internal.ts";
import { backupStream, STATE_VERSION } from "../src/internal.ts";
import { someMembership } from "./check.ts";
import { drain, membershipEntry, open, setEntry } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const api = { ...entry, ...internal };
/** These get only commands and paths that their caller has validated, and trust their arguments. */
const TRUSTING = [
  "assertInstalled",
  "changesAccess",
  "commandGrowth",
  "commandStateVersion",
  "encodeStamped",
  "instanceRevision",
  "isPurge",
  "memberIdByName",
  "restampCommand",
  "roleRevision",
  "serviceRevision",
];

const MEMBERSHIP = { ...someMembership(1), stateVersion: STATE_VERSION };
const ID = "00000000000000AB";
const FACTS = {
  group: "g",
  cluster: ID,
  node: ID,
  version: "1",
  timeMs: 1,
  logId: 10_000,
  keys: 0,
  services: 0,
  secrets: "none",
} as const;
const PAGE = { prefix: "", after: "", limit: 1_000, bytesMax: 1e6 };
const READ: TxnCommand = {
  type: "txn",
  compare: [{ field: "modifyIndex", name: "a", is: "=", to: 1 }],
  then: [{ type: "get", key: "a" }],
  else: [],
};
const nothing = (): void => {};
const call = (owner: object, name: string, args: readonly unknown[]): unknown =>
  Reflect.apply(Reflect.get(owner, name), owner, args);

/** Right arguments for each method of a store whose next entry has the index `next`. */
const methodsAt = (next: number): Record<string & keyof Store, unknown[]> => ({
  apply: [[setEntry(next, [`key ${next % 7}`, `${next}`]), setEntry(next + 1, ["a", `${next}`])]],
  renumber: [next + 10],
  doubtResults: [0],
  restore: [{ index: next, term: 1 }, MEMBERSHIP, { digest: "d", chunkCount: 1, byteCount: 1 }],
  snapshot: [nothing],
  outgoing: [0],
  kv: ["a"],
  kvVersions: ["a"],
  kvPage: [PAGE],
  kvHasMore: [{ prefix: "", after: "" }],
  kvFrozen: [""],
  kvModifyIndex: ["", 10],
  readTxn: [READ],
  service: ["web"],
  instance: [{ service: "web", id: "1" }],
  machine: ["vm"],
  machineCount: [],
  sizes: [],
  machineOfAgent: ["vm"],
  instancesOfAgent: ["vm"],
  servicesNamed: ["web"],
  servicesFrom: ["web"],
  inUseCount: ["web"],
  zoneDrain: ["east"],
  instancesInZone: ["east"],
  instancesOnMachine: ["name vm"],
  instancesOfOwner: ["owner"],
  drainedMachine: ["name vm"],
  appliedMembers: [],
  kvOfOwner: [{ owner: "owner", after: "", readMax: 10 }],
  leasesFrom: [1],
  locksFrom: ["a"],
  locksOfOwner: ["owner"],
  onMachineChange: [nothing],
  lease: [1],
  leaseKeyCount: [1],
  agentOfLease: [1],
  leaseInstanceCount: [1],
  leaseKeys: [1],
  leaseHoldings: [1],
  lock: ["a"],
  outcome: ["r1"],
  refusal: ["r1"],
  usage: ["owner"],
  onChange: [nothing],
  onCommands: [nothing],
  onReset: [nothing],
  changesSince: [0, 10, () => true],
  access: [],
  isRemovedNode: [{ name: "web" }],
  applied: [],
  appliedLogId: [],
  checkpoint: [],
  close: [],
  digests: [],
  discardOutgoing: [],
  durable: [],
  fileNumber: [],
  image: [],
  kvCount: [],
  leases: [],
  locks: [],
  logTimeMs: [],
  machines: [],
  membership: [],
  owners: [],
  restoredFrom: [],
  scrub: [],
  serviceLogId: [],
  services: [],
  stateBytes: [],
});
const WITH_ARGUMENTS = Object.entries(methodsAt(1)).flatMap(([name, args]) =>
  args.length > 0 ? [name as string & keyof Store] : [],
);

async function backupOf(args: readonly unknown[]): Promise<Uint8Array[]> {
  const pieces: Uint8Array[] = [];
  for await (const piece of backupStream(...(args as Parameters<typeof backupStream>))) pieces.push(piece);
  return pieces;
}

async function smallStore(): Promise<Store> {
  const store = await open();
  await store.apply([membershipEntry(1, MEMBERSHIP)]);
  return store;
}

/** Returns right arguments for each exported function. */
const FUNCTIONS: Record<string, () => unknown[] | Promise<unknown[]>> = {
  backupStream: async () => [await (await smallStore()).snapshot(), FACTS, "secret"],
  decodeCommand: () => [setEntry(1, ["a", "1"]).payload],
  decodeEntry: () => [setEntry(1, ["a", "1"])],
  encodeCommand: () => [
    { requestId: "r", timeMs: 1, wallMs: 1, authorization: { token: "t", rulesIndex: 1 }, command: READ },
  ],
  inspectBackup: async () => [await backupOf(await FUNCTIONS["backupStream"]!())],
  moveDatabaseAside: () => [temporaryDirectory().file("state.db")],
  openStore: () => [
    {
      path: ":memory:",
      image: undefined,
      chunkBytes: 64,
      logger: NO_LOGGER,
      scheduler: undefined,
    },
  ],
  restoreBackup: async () => [...(await FUNCTIONS["inspectBackup"]!()), await open(), ["secret"]],
  startIndex: () => [{ index: 1, dataMs: 1.8e12, nowMs: 1.8e12, above: 1e6 }],
  stateHash: async () => [await smallStore()],
  takeFileLock: () => [temporaryDirectory().file("lock")],
};

/** Calls an exported function, and uses its result as far as is needed to show that it works. */
async function use(name: string, args: readonly unknown[]): Promise<void> {
  const result = await (name === "backupStream" ? backupOf(args) : call(api, name, args));
  if (name === "takeFileLock") (result as () => void)();
  if (name === "openStore") await (result as Store).close();
  if (name === "startIndex") expect(result).toSatisfy(Number.isSafeInteger);
}

test("every exported function and every method of a store is in the tables of this test", async () => {
  expect(publicFunctions(api)).toEqual([...Object.keys(FUNCTIONS), ...TRUSTING].sort());
  const own = Object.getPrototypeOf(await open());
  const methods = new Set([own, Object.getPrototypeOf(own)].flatMap((one) => Object.getOwnPropertyNames(one)));
  expect([...methods].sort()).toEqual(["assertOpen", "constructor", ...Object.keys(methodsAt(1))].sort());
});

test.each(Object.entries(FUNCTIONS))("%s works or is refused with every wrong value", async (name, make) => {
  const right = await make();
  await use(name, right);
  const source = await smallStore();
  for (const { args, change } of wrongCalls(right)) {
    // A short text is a right path, and would create a file in the working directory.
    if (["takeFileLock", "moveDatabaseAside"].includes(name) && /= (7|hello) /.test(change)) continue;
    // A snapshot can be read only once.
    const fresh = name === "backupStream" && args[0] === right[0] ? args.with(0, await source.snapshot()) : args;
    await worksOrIsRefused(`${name} ${change}`, () => use(name, fresh));
  }
});

/** A store in a file, and its keys in a map. */
class ModeledStore {
  readonly #path = temporaryDirectory().file("state.db");
  readonly #keys = new Map<string, string>();
  #store!: Store;
  next = 1;

  async reopen(): Promise<void> {
    await this.#store?.close();
    this.#store = await open(this.#path);
    this.#compare("reopened");
  }

  async step(name: string & keyof Store, { args, change }: WrongCall): Promise<void> {
    let isStopped = false;
    const run = async (): Promise<void> => {
      try {
        const result = (await call(this.#store, name, args)) as { close?(): void; abort?(): void } | undefined;
        result?.close?.();
        result?.abort?.();
      } catch (error) {
        // Bytes that are no command stop the store, because in a cluster they are a committed entry that cannot be skipped.
        isStopped = isDisterError(error, "DISTER_ERR_ENTRY");
        throw error;
      }
    };
    if ((await worksOrIsRefused(`${name} ${change}`, run)) === "worked") this.#repeat(name, args[0]);
    this.#compare(`${name} ${change}`);
    if (isStopped) await this.reopen();
  }

  #repeat(name: string & keyof Store, argument: unknown): void {
    if (name === "renumber") this.next = (argument as number) + 1;
    if (name !== "apply") return;
    for (const { index, payload } of argument as GivenEntry[]) {
      const { pairs } = decodeCommand(payload).command as Extract<Command, { type: "kvSet" }>;
      for (const [key, value] of pairs) this.#keys.set(key, value);
      this.next = index + 1;
    }
  }

  #compare(what: string): void {
    const keys = new Map(this.#store.kvPage(PAGE).map(({ key, value }) => [key, value]));
    expect([keys, this.#store.applied().index + 1], what).toEqual([this.#keys, this.next]);
  }
}

test("a store equals its model after each wrong call and in a random sequence of calls, also when reopened", {
  tags: "slow",
}, async () => {
  const store = new ModeledStore();
  await store.reopen();
  for (const name of WITH_ARGUMENTS) {
    const count = [...wrongCalls(methodsAt(1)[name])].length;
    let calls: WrongCall[] = [];
    let madeFor = 0;
    for (let at = 0; at < count; at++) {
      if (madeFor !== store.next) calls = [...wrongCalls(methodsAt(store.next)[name])];
      madeFor = store.next;
      await store.step(name, calls[at]!);
    }
  }
  const rng = new SeededRng(59);
  for (let count = 1; count <= 300; count++) {
    const name = WITH_ARGUMENTS[Math.floor(rng.next() ** 3 * WITH_ARGUMENTS.length)]!;
    const args = methodsAt(store.next)[name];
    await store.step(name, rng.next() < 0.4 ? { args, change: "" } : drawWrongCall(args, rng));
    if (count % 100 === 0) await store.reopen();
  }
});

test("a transfer of a snapshot continues after wrong values for its chunks", async () => {
  const from = await smallStore();
  const to = await open();
  const outgoing = await from.outgoing(0);
  const sink = await to.restore(outgoing.position, outgoing.membership);
  await expect(sink.write("text" as never)).rejects.toThrow("invalid chunk");
  await expect(outgoing.chunksFrom(Number.NaN)[Symbol.asyncIterator]().next()).rejects.toThrow("invalid first");
  for (const chunk of await drain(await from.snapshot())) await sink.write(chunk);
  await sink.commit();
  expect(await stateHash(to)).toBe(await stateHash(from));
});

test("a store needs only a path, and an entry only an index and a command", async () => {
  const store = await openStore({ path: ":memory:" });
  const command: Command = { type: "kvAdd", key: "count", by: 1 };
  await store.apply([1, 2].map((index) => ({ index, payload: encodeCommand({ command }) })));
  expect(store.kvPage({ prefix: "", limit: 1 })).toMatchObject([{ key: "count", value: "2" }]);
  await store.close();
});
