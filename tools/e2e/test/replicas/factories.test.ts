// Every public factory takes one flat object of options, after the thing that it works on.

import { globSync, readFileSync } from "node:fs";
import { Socket } from "node:net";
import { join } from "node:path";
import { createBalancer } from "@dister/balance";
import { connect } from "@dister/client";
import { createNode, loadConfig } from "@dister/daemon";
import { reservePorts, startTestCluster, startTestNode } from "@dister/daemon/testing";
import * as health from "@dister/health";
import { diskStorage, NodeFileSystem, openLog } from "@dister/log";
import { startReplica } from "@dister/raft";
import { ClientNode, IdentityFile, MemberNode, Self } from "@dister/server";
import { encodeCommand, openStore } from "@dister/store";
import { MemoryFileSystem, MemoryNetwork } from "@dister/testing";
import * as suites from "@dister/testing/conformance";
import { DisterError } from "@dister/types";
import { FrameDecoder, receive, send, TcpPeers, TlsCredentials, tcpNetwork } from "@dister/wire";
import { expect, test } from "vitest";

const ROOT = join(import.meta.dirname, "../../../..");
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");
const REPORTS = globSync("tools/docs/test/api-reports/*.api.md", { cwd: ROOT });

/** How to give options to a factory, one of these options, and the package whose README lists all of them. */
type Factory = [call: (options: never, ...surplus: undefined[]) => unknown, option: string, listedBy?: string];

const IDENTITY = IdentityFile.open({ fileSystem: new MemoryFileSystem(), directory: "/data", group: "g" });
const PEM = { cert: "", key: "", ca: "" };

const FACTORIES: Record<string, Factory> = {
  createBalancer: [(...rest) => createBalancer([], ...rest), "policy", "balance"],
  connect: [connect, "timeoutMs", "client"],
  createNode: [createNode, "logger"],
  loadConfig: [loadConfig, "flags"],
  CheckScheduler: [(...rest) => new health.CheckScheduler(...rest), "prober", "health"],
  RiseFall: [(...rest) => new health.RiseFall(...rest), "initial", "health"],
  sharedLookup: [health.sharedLookup, "lookup", "health"],
  customProbe: [health.customProbe, "script", "health"],
  grpcProbe: [health.grpcProbe, "service", "health"],
  httpProbe: [health.httpProbe, "expect", "health"],
  mysqlProbe: [health.mysqlProbe, "database", "health"],
  pgsqlProbe: [health.pgsqlProbe, "database", "health"],
  redisProbe: [health.redisProbe, "pass", "health"],
  tcpProbe: [health.tcpProbe, "timeoutMs", "health"],
  openLog: [openLog, "directory", "log"],
  diskStorage: [(...rest) => diskStorage("unused", ...rest), "cacheBytes", "log"],
  NodeFileSystem: [(...rest) => new NodeFileSystem(...rest), "lock", "log"],
  startReplica: [startReplica, "stateMachine", "raft"],
  MemberNode: [(...rest) => new MemberNode(...rest), "store", "server"],
  ClientNode: [(...rest) => new ClientNode(...rest), "cacheBytes", "server"],
  Self: [(...rest) => new Self(...rest), "identity", "server"],
  "IdentityFile.open": [(...rest) => IdentityFile.open(...rest), "directory", "server"],
  openStore: [openStore, "path", "store"],
  encodeCommand: [encodeCommand, "requestId", "store"],
  MemoryNetwork: [(...rest) => new MemoryNetwork(...rest), "dropRate", "testing"],
  fileSystemConformance: [suites.fileSystemConformance, "create", "testing"],
  logStoreConformance: [suites.logStoreConformance, "restart", "testing"],
  peerRpcConformance: [suites.peerRpcConformance, "create", "testing"],
  transportConformance: [suites.transportConformance, "create", "testing"],
  "TcpPeers.listen": [(...rest) => TcpPeers.listen(...rest), "ports", "wire"],
  tcpNetwork: [tcpNetwork, "secret", "wire"],
  FrameDecoder: [(...rest) => new FrameDecoder(...rest), "bodyBytesMax", "wire"],
  "TlsCredentials.of": [(...rest) => TlsCredentials.of(PEM, ...rest), "group", "wire"],
  send: [(...rest) => send(new Socket(), { head: 1 } as never, ...rest), "compress", "wire"],
  receive: [(...rest) => receive(new Socket(), ...rest), "timeoutMs", "wire"],
};

/** The options that only dister itself sets, by package. A README need not list them. */
const INTERNAL: Record<string, string[]> = {
  health: ["isTrusted"],
  server: ["host", "defer", "outageStore", "createApi", "isInvited", "applicationRules", "serviceMetrics"],
  store: ["authorization", "fingerprint"],
};

test("FACTORIES has every public function and class with a parameter named options", () => {
  const signature =
    /^export function (\w+).*\boptions\??:|^export class (\w+).*\n(?: .*\n)*? +(?:constructor|static (\w+))\(.*\boptions\??:/gm;
  const found = REPORTS.flatMap((report) => [...read(report).matchAll(signature)]);
  const names = found.map(([, name, ofClass, method]) => name ?? (method ? `${ofClass}.${method}` : ofClass!));
  expect(names).toEqual(expect.arrayContaining(["openLog", "MemberNode", "TcpPeers.listen"]));
  // The options of an error are those of `Error`.
  const missing = names.filter((name) => !(name in FACTORIES) && name !== "DisterError");
  expect(missing, "add these to FACTORIES").toEqual([]);
});

async function errorOf([call, option]: Factory): Promise<DisterError> {
  const misspelled = { [option.slice(0, -1)]: 1 };
  const result = (async () => call(misspelled as never))();
  await expect(result).rejects.toMatchObject({ code: "DISTER_ERR_INVALID" });
  return result.catch((error) => error) as Promise<DisterError>;
}

test.each(Object.entries(FACTORIES))("%s refuses a misspelled option, and names the right one", async (_, factory) => {
  expect((await errorOf(factory)).message).toContain(factory[1]);
});

test.each(Object.entries(FACTORIES))("%s refuses a text or null in place of its options", async (_, [call]) => {
  for (const wrong of ["data", null])
    await expect(async () => call(wrong as never)).rejects.toMatchObject({ code: "DISTER_ERR_INVALID" });
});

const TAKING_OPTIONS = Object.entries(FACTORIES).map(([name, [call]]) => [name, call] as const);

test.each<readonly [string, Factory[0]]>([
  ...TAKING_OPTIONS,
  ["startTestNode", startTestNode],
  ["startTestCluster", (...rest) => startTestCluster(1, ...rest)],
])("%s refuses an argument after its options", async (_, call) => {
  await expect(async () => call({} as never, { clock: {} } as never)).rejects.toThrow("Put all options into one");
});

test.each<[string, () => unknown, string]>([
  ["a replica's storage", () => startReplica({ address: "a:1", storage: "data" } as never), "diskStorage(directory)"],
  ["a node's log", () => new MemberNode({} as never), "openLog"],
  ["a node's identity", () => new ClientNode({} as never), "IdentityFile.open("],
  ["an identity's file system", () => IdentityFile.open({} as never), "new NodeFileSystem()"],
  ["a node's role", () => new Self({ identity: IDENTITY, role: "client" } as never), "ROLE.client"],
  ["the flags of a configuration", () => loadConfig({ env: {}, flags: {} } as never), "a Map"],
  ["the keys of a test node", () => startTestNode(3 as never), "invalid config"],
  ["the size of a test cluster", () => startTestCluster({ count: 1 } as never), "got an object, expected an integer"],
  ["a number of ports", () => reservePorts({ count: 2 } as never), "got an object, expected an integer"],
  ["the code of an error", () => new DisterError("TIMEOUT" as never), "ERRORS"],
  ["a URL in place of the client's options", () => connect("http://a.invalid" as never), "urls"],
  ["wire's self", () => TcpPeers.listen({ self: "a" } as never), "{ id:"],
  ["the client's urls", () => connect({ urls: new URL("http://a.invalid") } as never), "invalid urls"],
  ["the client's token", () => connect({ token: 5 } as never), "invalid token"],
  ["the client's platform", () => connect({ platform: { clok: 1 } } as never), "clock"],
])("the error for %s says what to pass", async (_, call, advice) => {
  await expect(async () => call()).rejects.toThrow(advice);
});

const LISTED = Object.entries(FACTORIES).filter(([, [, , listedBy]]) => listedBy !== undefined);

test.each(LISTED)("the README lists every option of %s", async (_, factory) => {
  const readme = `packages/${factory[2]}/README.md`;
  const code = read(readme)
    .split("\n## API\n")[1]!
    .match(/`[^`\n]+`/g)!
    .join(" ");
  const options = /(?:only the fields|The options are:) ([\w, ]+)/
    .exec((await errorOf(factory)).message)![1]!
    .split(", ");
  const promised = options.filter((name) => !INTERNAL[factory[2]!]?.includes(name));
  expect(
    promised.filter((name) => !new RegExp(`\\b${name}\\b`).test(code)),
    `add these options to ${readme}`,
  ).toEqual([]);
});

test("no public signature has a separate argument or field for components", () => {
  expect(REPORTS.length).toBeGreaterThan(7);
  expect(REPORTS.filter((report) => /components\??:/i.test(read(report)))).toEqual([]);
});
