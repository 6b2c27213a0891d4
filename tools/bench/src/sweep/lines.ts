// Joins each sample with each interface that has its operation.

import { createSocket } from "node:dgram";
import { once } from "node:events";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { Child } from "@dister/testing/internal";
import type { OperationName } from "@dister/types/internal";
import type * as CoreModule from "../../../../packages/client/src/connection/core.ts";
import type * as PlatformModule from "../../../../packages/client/src/connection/node-platform.ts";
import { COMMAND_SAMPLES, type CommandCall } from "./command-samples.ts";
import { CONSUL_SAMPLES, type ConsulCall } from "./consul-samples.ts";
import { DNS_SAMPLES, DNS_TYPES, type Question } from "./dns-samples.ts";
import { OPERATION_SAMPLES } from "./operation-samples.ts";
import { nameIn, type Sample, type Samples } from "./sample.ts";
import { dataOf, type Input, type Site } from "./site.ts";

export const INTERFACES = ["library", "http", "command", "consul", "dns"] as const;
export type Interface = (typeof INTERFACES)[number];

export interface Line {
  readonly through: Interface;
  /** Such as `http kv.get`. */
  readonly title: string;
  readonly grows: boolean;
  /** Makes one call, and returns its milliseconds. @throws Error if the call has failed, or has found nothing to do. */
  time(site: Site): Promise<number>;
}

type Send<Call> = (site: Site, name: string, call: Call) => Promise<unknown>;

const SILENCE_MS = 10_000;
const DNS_HEADER = Buffer.from("000100000001000000000000", "hex");
const NO_ERROR_OR_NO_NAME = [0, 3];
const cores = new Map<Site, CoreModule.Core>();

/** Connects the library of the site's checkout. Every method of that library sends its calls through this core. */
export async function connectLibrary(site: Site): Promise<() => Promise<void>> {
  const load = (file: string) => import(join(site.root, "packages/client/src/connection", file));
  const { createCore, closeCore } = (await load("core.ts")) as typeof CoreModule;
  const { platform } = (await load("node-platform.ts")) as typeof PlatformModule;
  const core = createCore({ urls: site.url, token: site.token, transport: "websocket", retries: 0 }, platform);
  cores.set(site, core);
  return () => closeCore(core);
}

/** A watch is timed until its first state is complete. */
const throughLibrary: Send<Input> = async (site, name, input) => {
  const { caller } = cores.get(site)!;
  if (name !== "watch.follow") return caller.call(name as OperationName, input as never);
  const ending = new AbortController();
  const { promise, resolve, reject } = Promise.withResolvers();
  const onPush = (message: object): void => {
    if ((message as { events: { type: string }[] }).events.at(-1)?.type === "progress") resolve(true);
  };
  caller.stream(name, { query: () => input.query, onPush, silenceMs: SILENCE_MS, signal: ending.signal }).catch(reject);
  return promise.finally(() => ending.abort());
};

const throughHttp: Send<Input> = async (site, name, input) => {
  const reply = await site.open(name as OperationName, input);
  if (name === "cluster.snapshot") return buffer(reply);
  if (name !== "watch.follow") return dataOf(reply);
  let before = "";
  for await (const text of reply.setEncoding("utf8")) {
    if ((before + text).includes('"progress"')) return true;
    before = text.slice(-10);
  }
  throw new Error("the watch has ended before its state was complete");
};

const throughCommand: Send<CommandCall> = (site, name, { args = [] }) =>
  runNode(site, [commandScript(site), ...name.split(" "), ...args]);

const throughConsul: Send<ConsulCall> = (site, route, { rest = "", body }) => site.consul(route + rest, body);

/** Returns whether the answer has a record. */
const throughDns: Send<Question> = async (site, type, { name }) => {
  const labels = [...name.split("."), ""].map((label) => String.fromCharCode(label.length) + label).join("");
  const end = Buffer.of(0, DNS_TYPES[type as keyof typeof DNS_TYPES], 0, 1);
  await using socket = createSocket("udp4").bind(0, "127.0.0.1");
  socket.send([DNS_HEADER, Buffer.from(labels), end], site.ports.dns, "127.0.0.1");
  const [reply] = (await once(socket, "message", { signal: AbortSignal.timeout(SILENCE_MS) })) as [Buffer];
  const code = reply[3]! & 0xf;
  if (!NO_ERROR_OR_NO_NAME.includes(code)) throw new Error(`the answer has the code ${code}`);
  return reply.readUInt16BE(6) > 0;
};

export const commandScript = (site: Site): string => join(site.root, "apps/cli/bin/dister.js");

/** Runs Node.js as a user of the site. @throws Error unless the exit code is 0. */
export async function runNode(site: Site, args: readonly string[]): Promise<void> {
  const env = { DISTER_URL: site.url, DISTER_TOKEN: site.token };
  const { code, stdout, stderr } = await new Child([process.execPath, ...args], { cwd: site.directory, env }).ended;
  if (code !== 0) throw new Error(`the exit code is ${code}: ${stderr || stdout}`);
}

/** True for a reply by which a call has found nothing, changed nothing, or was refused. */
export function isEmpty(reply: unknown): boolean {
  if (Array.isArray(reply)) return reply.length === 0;
  const { items, events, changed, succeeded } = Object(reply) as Record<string, unknown>;
  return reply === false || succeeded === false || changed === 0 || [items, events].some(isEmptyList);
}

const isEmptyList = (list: unknown): boolean => Array.isArray(list) && list.length === 0;

function linesOf<Call>(through: Interface, samples: Samples<Call>, send: Send<Call>): Line[] {
  return Object.entries(samples as Record<string, Sample<Call>>).map(([title, { grows, prepare }]) => ({
    through,
    title: `${through} ${title}`,
    grows,
    async time(site) {
      const call = await prepare(site);
      const startMs = performance.now();
      const reply = await send(site, nameIn(title), call);
      const ms = performance.now() - startMs;
      if (!call.mayBeEmpty && isEmpty(reply)) throw new Error(`the reply is ${JSON.stringify(reply)}`);
      await call.undo?.(reply as never);
      return ms;
    },
  }));
}

/** The WebSocket carries no backups. */
const { "cluster.snapshot": _, ...SOCKET_SAMPLES } = OPERATION_SAMPLES;

export const LINES: readonly Line[] = [
  ...linesOf("library", SOCKET_SAMPLES, throughLibrary),
  ...linesOf("http", OPERATION_SAMPLES, throughHttp),
  ...linesOf("consul", CONSUL_SAMPLES, throughConsul),
  ...linesOf("dns", DNS_SAMPLES, throughDns),
  ...linesOf("command", COMMAND_SAMPLES, throughCommand),
];
