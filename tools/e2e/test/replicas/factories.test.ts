// Every public factory takes one flat object of options, after the thing that it works on.

import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createBalancer } from "@dister/balance";
import { connect } from "@dister/client";
import { createNode, loadConfig } from "@dister/daemon";
import * as health from "@dister/health";
import { diskStorage, NodeFileSystem, openLog } from "@dister/log";
import { startReplica } from "@dister/raft";
import { ClientNode, IdentityFile, MemberNode, Self } from "@dister/server";
import { openStore } from "@dister/store";
import { MemoryNetwork } from "@dister/testing";
import type { DisterError } from "@dister/types";
import { FrameDecoder, TcpPeers, tcpNetwork } from "@dister/wire";
import { expect, test } from "vitest";

const ROOT = join(import.meta.dirname, "../../../..");
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

/** How to give options to a factory, one of these options, and the package whose README lists all of them. */
type Factory = [call: (options: never) => unknown, option: string, listedBy?: string];

const FACTORIES: Record<string, Factory> = {
  createBalancer: [(options) => createBalancer([], options), "policy", "balance"],
  connect: [connect, "timeoutMs"],
  createNode: [createNode, "SavePath"],
  loadConfig: [loadConfig, "flags"],
  CheckScheduler: [(options) => new health.CheckScheduler(options), "prober", "health"],
  RiseFall: [(options) => new health.RiseFall(options), "initial", "health"],
  sharedLookup: [health.sharedLookup, "lookup", "health"],
  customProbe: [health.customProbe, "script"],
  grpcProbe: [health.grpcProbe, "service", "health"],
  httpProbe: [health.httpProbe, "expect", "health"],
  mysqlProbe: [health.mysqlProbe, "database", "health"],
  pgsqlProbe: [health.pgsqlProbe, "database", "health"],
  redisProbe: [health.redisProbe, "pass", "health"],
  tcpProbe: [health.tcpProbe, "timeoutMs", "health"],
  openLog: [openLog, "directory", "log"],
  diskStorage: [(options) => diskStorage("unused", options), "cacheBytes", "log"],
  NodeFileSystem: [(options) => new NodeFileSystem(options), "lock", "log"],
  startReplica: [startReplica, "stateMachine", "raft"],
  MemberNode: [(options) => new MemberNode(options), "store", "server"],
  ClientNode: [(options) => new ClientNode(options), "cacheBytes", "server"],
  Self: [(options) => new Self(options), "identity"],
  "IdentityFile.open": [(options) => IdentityFile.open(options), "directory", "server"],
  openStore: [openStore, "path", "store"],
  MemoryNetwork: [(options) => new MemoryNetwork(options), "dropRate"],
  "TcpPeers.listen": [(options) => TcpPeers.listen(options), "ports", "wire"],
  tcpNetwork: [tcpNetwork, "secret", "wire"],
  FrameDecoder: [(options) => new FrameDecoder(options), "bodyBytesMax", "wire"],
};

/** The options of a node with the tag `@internal`. */
const INTERNAL = ["host", "defer", "createApi", "smallMachinesMax", "isInvited", "applicationRules", "serviceMetrics"];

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

test.each<[string, () => unknown, string]>([
  ["a replica's storage", () => startReplica({ address: "a:1", storage: "data" } as never), "diskStorage(directory)"],
  ["a node's log", () => new MemberNode({} as never), "openLog"],
  ["a node's identity", () => new ClientNode({} as never), "IdentityFile.open("],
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
  const options = /only the fields ([\w, ]+)/.exec((await errorOf(factory)).message)![1]!.split(", ");
  const promised = factory[2] === "server" ? options.filter((name) => !INTERNAL.includes(name)) : options;
  expect(
    promised.filter((name) => !new RegExp(`\\b${name}\\b`).test(code)),
    `add these options to ${readme}`,
  ).toEqual([]);
});

test("no public signature has a separate argument or field for components", () => {
  const reports = globSync("tools/docs/test/api-reports/*.api.md", { cwd: ROOT });
  expect(reports.length).toBeGreaterThan(7);
  expect(reports.filter((report) => /components\??:/i.test(read(report)))).toEqual([]);
});
