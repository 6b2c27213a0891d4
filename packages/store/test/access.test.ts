import { type Command, LIMITS } from "@dister/types";
import type { Authorization, Token } from "@dister/types/internal";
import { expect, test } from "vitest";
import { decodeCommand, encodeCommand, type Store } from "../src/index.ts";
import { commandEntry, drain, open, transfer } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const add = (id: string, more: Partial<Token> = {}, isFirst = false): Command => ({
  type: "tokenAdd",
  isFirst,
  token: { id, hash: "h", name: `user-${id}`, rules: ["admin"], roles: [], expiresMs: 0, ...more },
});
const SET: Command = { type: "kvSet", pairs: [["k", "v"]] };
const ROLE: Command = { type: "roleSet", role: { name: "r", rules: ["kv:read"] } };
const RULES = Array.from({ length: LIMITS.rulesMax }, (_, at) => `kv:read ${"x".repeat(1_000)}${at}` as const);
const INVITATION = { rules: [], node: { role: 1, joinedMs: 0 } } as const;
const idsOf = (store: Store) => Array.from(store.access().tokens.values(), ({ id }) => id).sort();
const use = (id: string, newId: string, name: string, rules: Token["rules"] = []): Command => ({
  type: "invitationUse",
  id,
  token: { id: newId, hash: "h", name, rules, roles: [], expiresMs: 0, node: { role: 1, joinedMs: 5 } },
});

/** Applies a command at the wall clock 1000, and returns the number of changes or the code of its error. */
async function run(store: Store, command: Command, authorization?: Authorization, id?: string) {
  const index = store.applied().index + 1;
  const payload = encodeCommand({ requestId: id ?? `r${index}`, timeMs: 0, wallMs: 1_000, authorization, command });
  const [outcome] = await store.apply([{ ...commandEntry(index, command), payload }]);
  return outcome!.error?.code ?? outcome!.changed;
}

test.each<[string, Command, Authorization?]>([
  [
    "07 00 000005265c00 01a0c4506c00 02 7231  0b  01  01 69 01 68 01 6e  01 05 61646d696e  01 01 72  07  02 09  01",
    add("i", { name: "n", roles: ["r"], expiresMs: 7, quota: { leases: 9 } }, true),
  ],
  [
    "07 01 000005265c00 01a0c4506c00 02 7231  01 69 05  0e  01 01 72",
    { type: "roleDelete", names: ["r"] },
    { token: "i", rulesIndex: 5 },
  ],
  ["07 00 000005265c00 01a0c4506c00 02 7231  14  01 6e  01 01 6b", { type: "ownerRemove", owner: "n", keys: ["k"] }],
])("the vector %s of packages/store/docs/command.md is its command", (hex, command, authorization?: Authorization) => {
  const bytes = Buffer.from(hex.replaceAll(" ", ""), "hex");
  const stamped = { requestId: "r1", timeMs: 86_400_000, wallMs: 1_790_000_000_000, authorization, command };
  expect([encodeCommand(stamped), decodeCommand(bytes)]).toEqual([bytes, stamped]);
});

test("a command does nothing if its token was revoked or has expired before its place in the log", async () => {
  const store = await open();
  for (const command of [add("a"), add("b"), add("c", { expiresMs: 1_000 })]) await run(store, command);
  await run(store, { type: "tokenDelete", ids: ["b"] });
  for (const token of ["b", "c"]) expect(await run(store, SET, { token, rulesIndex: 1 })).toBe("DISTER_ERR_TOKEN");
  expect(store.kv("k")).toBeUndefined();
  expect(await run(store, SET, { token: "a", rulesIndex: 1 })).toBe(1);
});

test("a command that was allowed by older rules does nothing, and can be repeated with its id", async () => {
  const store = await open();
  await run(store, add("a"));
  expect(await run(store, SET, { token: "", rulesIndex: 0 })).toBe("DISTER_ERR_RULES_CHANGED");
  await run(store, ROLE);
  expect(await run(store, SET, { token: "a", rulesIndex: 1 }, "same")).toBe("DISTER_ERR_RULES_CHANGED");
  expect(store.kv("k")).toBeUndefined();
  expect(await run(store, SET, { token: "a", rulesIndex: 3 }, "same")).toBe(1);
});

test("each token has its own request ids", async () => {
  const store = await open();
  for (const id of ["a", "b"]) await run(store, add(id));
  for (const token of ["a", "b", "a", "b"]) await run(store, SET, { token, rulesIndex: 1 }, "same");
  expect(store.kv("k")!.version).toBe(2);
});

test.each<[string, Command]>([
  ["a second first token", add("b", {}, true)],
  ["a token with a missing role", add("b", { roles: ["missing"] })],
  ["deleting a role in use", { type: "roleDelete", names: ["r"] }],
  ["deleting the last token with admin", { type: "tokenDelete", ids: ["a"] }],
])("%s is rejected", async (_name, command) => {
  const store = await open();
  for (const before of [ROLE, add("a", { roles: ["r"] })]) await run(store, before);
  const access = store.access();
  expect(await run(store, command)).toBe("DISTER_ERR_CONFLICT");
  expect(store.access()).toBe(access);
  expect(idsOf(store)).toEqual(["a"]);
});

test("roles beyond the size of all roles are rejected", async () => {
  const store = await open();
  const errors: unknown[] = [];
  for (let at = 0; at < 11; at++)
    errors.push(await run(store, { type: "roleSet", role: { name: `r${at}`, rules: RULES } }));
  expect([store.access().roles.size, errors.at(-1)]).toEqual([10, "DISTER_ERR_TOO_LARGE"]);
});

test("a reusable invitation leaves a quarter of the room for other tokens", async () => {
  const original = await open();
  await run(original, add("a"));
  await run(original, add("i", { ...INVITATION, invitation: { services: [], reusable: true } }));
  // A token with these rules takes a little more than 100,000 bytes.
  let joined = 0;
  while ((await run(original, use("i", `n${joined}`, `node:n${joined}`, RULES))) === 1) joined++;
  const store = await open();
  await transfer(original, store);
  expect(await run(store, use("i", "n", "node:n"))).toBe("DISTER_ERR_TOO_LARGE");
  let added = 0;
  while ((await run(store, add(`t${added}`, { rules: RULES }))) === 1) added++;
  expect([joined, added]).toEqual([63, 19]);
  expect(await run(store, add("t", { rules: RULES }))).toBe("DISTER_ERR_TOO_LARGE");
  await run(store, { type: "tokenDelete", ids: ["t0"] });
  expect(await run(store, add("t", { rules: RULES }))).toBe(1);
});

test.each<[string, Command, boolean]>([
  ["a further token", add("c"), false],
  ["the use of an invitation", use("i", "n", "node:one"), false],
  ["the deletion of an invitation", { type: "tokenDelete", ids: ["i"] }, false],
  ["the deletion of a token with rules", { type: "tokenDelete", ids: ["i", "b"] }, true],
  ["the deletion of a token with a role", { type: "tokenDelete", ids: ["with-role"] }, true],
  ["the change of a role", ROLE, true],
])("only what can take rights away changes the log id of the rules: %s", async (_name, command, takesRights) => {
  const store = await open();
  for (const before of [ROLE, add("a")]) await run(store, before);
  const turnedOn = store.appliedLogId();
  for (const before of [add("b"), add("i", INVITATION), add("with-role", { rules: [], roles: ["r"] })])
    await run(store, before);
  const access = store.access();
  expect(await run(store, command)).toBeGreaterThan(0);
  expect(store.access().rulesLogId).toBe(takesRights ? store.appliedLogId() : turnedOn);
  expect(store.access() !== access).toBe(takesRights);
});

test("a start from old data changes the log id of the rules, because later tokens are missing", async () => {
  const store = await open();
  await run(store, add("a"));
  store.renumber(1_000);
  expect(store.access().rulesLogId).toBe(store.appliedLogId());
});

test("a rejection names the same token on a member that has loaded its tokens in another order", async () => {
  const [store, copy] = [await open(), await open()];
  for (const command of [ROLE, add("z", { roles: ["r"] }), add("a", { roles: ["r"] })]) await run(store, command);
  await transfer(store, copy);
  const entry = commandEntry(4, { type: "roleDelete", names: ["r"] });
  expect(await copy.apply([entry])).toEqual(await store.apply([entry]));
});

test("the quota of an owner follows each change of its tokens and their roles", async () => {
  const store = await open();
  const role = (leases: number): Command => ({ type: "roleSet", role: { name: "r", rules: [], quota: { leases } } });
  for (const command of [role(1), add("a")]) await run(store, command);
  const quotas: number[] = [];
  const changes = [add("b", { name: "shop", roles: ["r"] }), add("c", { name: "shop", quota: { leases: 5 } })];
  for (const command of [...changes, { type: "tokenDelete", ids: ["c"] } as const, role(3)]) {
    await run(store, command);
    quotas.push(store.usage("shop").quota.leases);
  }
  expect(quotas).toEqual([1, 5, 1, 3]);
});

test("tokens, roles, and the owners of leases survive a restart and a snapshot", async () => {
  const path = temporaryDirectory().file("state.db");
  const store = await open(path);
  for (const command of [ROLE, add("a", { roles: ["r"] })]) await run(store, command);
  await run(store, { type: "txn", compare: [], then: [], else: [], ttlMs: 5_000 }, { token: "a", rulesIndex: 2 });
  const source = await store.snapshot();
  const restored = await open(`${path}2`);
  const sink = await restored.restore(source.position, source.membership);
  for (const chunk of await drain(source)) await sink.write(chunk);
  await sink.commit();
  await Promise.all([store.close(), restored.close()]);
  for (const copy of [restored, await open(path), await open(`${path}2`)]) {
    expect(copy.access()).toEqual(store.access());
    expect(copy.access().tokens.named("user-a")).toEqual([store.access().tokens.get("a")]);
    expect([...copy.leases()]).toMatchObject([{ owner: "user-a" }]);
  }
});

test.each([
  ["has expired", 999],
  ["will expire", 1_001],
])("a token that %s does not count as the remaining admin", async (_when, expiresMs) => {
  const store = await open();
  const admins: Command = { type: "roleSet", role: { name: "r", rules: ["admin"] } };
  for (const command of [admins, add("root", { rules: [], roles: ["r"] }), add("b", { expiresMs })]) {
    expect(await run(store, command)).toBe(1);
  }
  expect(await run(store, { type: "tokenDelete", ids: ["root"] })).toBe("DISTER_ERR_CONFLICT");
  expect(await run(store, ROLE)).toBe("DISTER_ERR_CONFLICT");
  await run(store, add("c"));
  expect(await run(store, { type: "tokenDelete", ids: ["root"] })).toBe(1);
});

test("an invitation can be used once, for a name and an id that no token has", async () => {
  const store = await open();
  for (const command of [add("a"), add("i", INVITATION), add("j", INVITATION)]) await run(store, command);
  expect(await run(store, use("i", "n", "node:one"))).toBe(1);
  for (const id of ["i", "n", "a"]) expect(await run(store, use(id, "m", "node:two"))).toBe("DISTER_ERR_TOKEN");
  expect(await run(store, use("j", "m", "node:one"))).toBe("DISTER_ERR_CONFLICT");
  expect(await run(store, use("j", "a", "node:two"))).toBe("DISTER_ERR_CONFLICT");
  expect(idsOf(store)).toEqual(["a", "j", "n"]);
});

test("a CA is replaced only by a later one, and its key can be encrypted again", async () => {
  const store = await open();
  const set = (generation: number, cert: string, key = "k") =>
    run(store, { type: "authoritySet", authority: { generation, cert, key, bridge: "" } });
  expect([await set(1, "one"), await set(2, "two"), await set(2, "two", "again")]).toEqual([1, 1, 1]);
  expect([await set(2, "other"), await set(1, "one")]).toEqual(["DISTER_ERR_CONFLICT", "DISTER_ERR_CONFLICT"]);
  await run(store, add("a"));
  expect(store.access().authority).toEqual({ generation: 2, cert: "two", key: "again", bridge: "" });
});
