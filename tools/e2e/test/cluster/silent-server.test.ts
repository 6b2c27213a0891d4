// Every write through a client node whose server falls silent: before the request reaches that server, and before its reply returns.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePorts, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { createNode, type RunningNode } from "../../../../apps/daemon/src/index.ts";
import type { ClientNode, MemberNode } from "../../../../packages/server/src/index.ts";
import { TcpPeers } from "../../../../packages/wire/src/index.ts";

const directory = mkdtempSync(join(tmpdir(), "dister-silent-"));
const servers: RunningNode[] = [];
let client: RunningNode;
let consulPort: number;
/** While this is set, the server of the next write falls silent, and stays so until `woken`. */
let silence:
  | { lost: "request" | "reply"; server?: string; late: Promise<unknown>[]; woken: PromiseWithResolvers<void> }
  | undefined;

beforeAll(async () => {
  const [consul, ...raft] = (await reservePorts(4)) as [number, ...number[]];
  const Peers = raft.map((port) => `127.0.0.1:${port}`);
  const common = (Name: string, port: number) => ({
    Name,
    Peers,
    SavePath: join(directory, Name),
    Ports: { raft: port, repl: 0, api: 0 },
  });
  servers.push(...(await Promise.all(raft.map((port, at) => createNode({ ...common(`s${at}`, port), MinNode: 3 })))));
  client = await createNode({ ...common("client", 0), Role: "client", Consul: { port: consul } });
  consulPort = consul;
  const call = Reflect.get(TcpPeers.prototype, "call");
  vi.spyOn(TcpPeers.prototype, "call").mockImplementation(async function (this: TcpPeers, to, method, body, options) {
    const now = silence;
    const send = () => call.call(this, to, method, body, options);
    if (now === undefined || !/^(?:client|agent)\./.test(method)) return send();
    const isWrite = method === "client.request" && /"attempt"|"attemptId"/.test(String(body));
    if (isWrite) now.server ??= to;
    if (to !== now.server) return send();
    // A cancellation would hide whether the request id alone stops the late copy.
    if (/"hasMoved"/.test(String(body))) return Buffer.from("null");
    const reply = now.lost === "reply" ? send().finally(() => now.woken.promise) : now.woken.promise.then(send);
    if (isWrite) now.late.push(reply.catch(() => undefined));
    return reply;
  });
});
afterAll(async () => {
  vi.restoreAllMocks();
  for (const node of [client, ...servers]) await node.stop();
  rmSync(directory, { recursive: true });
});

async function consul(line: string, body?: unknown): Promise<string> {
  const [method, path] = line.split(" ") as [string, string];
  const response = await fetch(`http://127.0.0.1:${consulPort}/v1/${path}`, { method, body: JSON.stringify(body) });
  return `${response.status} ${await response.text()}`.trim();
}

const state = () =>
  (servers.find(({ node }) => (node as MemberNode).status?.role === "leader")!.node as MemberNode).components.state;
const sessionOf = (reply: string): string => JSON.parse(reply.slice("200 ".length)).ID;
const sessionCount = (name: string): number => [...state().leases()].filter((lease) => lease.name === name).length;
const register = (Name: string) => consul("PUT agent/service/register", { Name, Port: 1 });

interface Write {
  /** Prepares the write, and returns it. */
  prepare(name: string): Promise<() => Promise<string>>;
  readonly reply: RegExp;
  /** Undoes the write, so that a late copy would show. */
  undo(name: string, reply: string): Promise<unknown>;
  isApplied(name: string): boolean;
}

const ofKey = { reply: /^200 true$/, undo: (name: string) => consul(`DELETE kv/${name}`) };
const hasKey = (name: string): boolean => state().kv(name) !== undefined;
const WRITES: Record<string, Write> = {
  "a put": { ...ofKey, prepare: async (name) => () => consul(`PUT kv/${name}`, 1), isApplied: hasKey },
  "a compare-and-set": {
    ...ofKey,
    prepare: async (name) => () => consul(`PUT kv/${name}?cas=0`, 1),
    isApplied: hasKey,
  },
  "a lock": {
    ...ofKey,
    async prepare(name) {
      const session = sessionOf(await consul("PUT session/create", { LockDelay: "0s" }));
      return () => consul(`PUT kv/${name}?acquire=${session}`, 1);
    },
    isApplied: hasKey,
  },
  "a deletion": {
    prepare: (name) => consul(`PUT kv/${name}`, 1).then(() => () => consul(`DELETE kv/${name}`)),
    reply: /^200 true$/,
    undo: (name) => consul(`PUT kv/${name}`, 2),
    isApplied: (name) => !hasKey(name),
  },
  "a new session": {
    prepare: async (Name) => () => consul("PUT session/create", { Name }),
    reply: /^200 \{"ID"/,
    undo: (_name, reply) => consul(`PUT session/destroy/${sessionOf(reply)}`),
    isApplied: (name) => sessionCount(name) > 0,
  },
  "a registration": {
    prepare: async (name) => () => register(name),
    reply: /^200$/,
    undo: (name) => consul(`PUT agent/service/deregister/${name}`),
    isApplied: (name) => (state().service(name)?.instances.length ?? 0) > 0,
  },
  "a deregistration": {
    prepare: (name) => register(name).then(() => () => consul(`PUT agent/service/deregister/${name}`)),
    reply: /^200$/,
    undo: register,
    isApplied: (name) => (state().service(name)?.instances.length ?? 0) === 0,
  },
  "a put by dister's API": {
    ...ofKey,
    prepare: async (name) => async () => {
      const init = { method: "PUT", headers: { "content-type": "application/json" }, body: '{"value":"1"}' };
      return String((await fetch(`${client.url}/api/v1/keys/${name}`, init)).status);
    },
    reply: /^200$/,
    isApplied: hasKey,
  },
};

/** Makes a write whose server falls silent. `wake` resolves when that server has handled its copy. */
async function withSilence(lost: "request" | "reply", write: () => Promise<string>) {
  await until(() => (client.node as ClientNode).servers.length === 3 && client.node.notReady === undefined);
  const now = { lost, late: [] as Promise<unknown>[], woken: Promise.withResolvers<void>() };
  silence = now;
  const reply = await write();
  const wake = async (): Promise<void> => {
    now.woken.resolve();
    silence = undefined;
    await Promise.all(now.late);
    expect(now.late.length).toBeGreaterThan(0);
  };
  return { reply, wake };
}

describe.each(["request", "reply"] as const)("a server whose %s is late", (lost) => {
  it.each(Object.entries(WRITES))("does not keep %s from taking effect exactly once", async (title, write) => {
    const name = `${lost}-${title}`.replaceAll(/\W/g, "-");
    const { reply, wake } = await withSilence(lost, await write.prepare(name));
    expect(reply).toMatch(write.reply);
    expect(write.isApplied(name)).toBe(true);
    await write.undo(name, reply);
    await wake();
    expect(write.isApplied(name)).toBe(false);
  });
});

it("a late copy does not take a lock that its caller was refused", async () => {
  const create = async () => sessionOf(await consul("PUT session/create", { LockDelay: "0s" }));
  const [holder, other] = [await create(), await create()];
  await consul(`PUT kv/refused?acquire=${holder}`, 1);
  const { reply, wake } = await withSilence("request", () => consul(`PUT kv/refused?acquire=${other}`, 2));
  await consul(`PUT kv/refused?release=${holder}`, 1);
  await wake();
  expect([reply, state().kv("refused")?.lease]).toEqual(["200 false", undefined]);
});

it("a transaction whose reply is lost is not applied again, and says that its results are lost", async () => {
  const write = () => consul("PUT txn", [{ KV: { Verb: "set", Key: "txn", Value: "MQ==" } }]);
  const { reply, wake } = await withSilence("reply", write);
  await wake();
  expect([reply, state().kv("txn")?.version]).toEqual([expect.stringMatching(/^500 The transaction was applied/), 1]);
});

it("a transaction that only deletes and creates keys gets its results, although its reply is lost", async () => {
  for (const key of ["swap/a", "swap/b", "swap/tree/c"]) await consul(`PUT kv/${key}`, 1);
  const operations = [
    { Verb: "check-not-exists", Key: "swap/none" },
    { Verb: "delete", Key: "swap/a" },
    { Verb: "delete-cas", Key: "swap/b", Index: state().kv("swap/b")!.modifyIndex },
    { Verb: "delete-tree", Key: "swap/tree/" },
    { Verb: "cas", Key: "swap/a", Value: "Mg==", Flags: 7, Index: 0 },
  ].map((KV) => ({ KV }));
  const { reply, wake } = await withSilence("reply", () => consul("PUT txn", operations));
  await wake();
  const [entry, ...others] = JSON.parse((await consul("GET kv/swap/?recurse")).slice("200 ".length));
  const result = { Results: [{ KV: { ...entry, Value: null } }], Errors: null };
  expect([reply, others]).toEqual([`200 ${JSON.stringify(result)}`, []]);
});
