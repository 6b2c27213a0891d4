import { TurnScheduler } from "@dister/model/scheduling";
import { ManualClock } from "@dister/testing";
import { DisterError, type NodeInfo } from "@dister/types";
import type { HttpAdapter } from "@dister/types/internal";
import { expect, it, vi } from "vitest";
import { Accounts } from "../dispatch/accounts.ts";
import type { Dispatcher } from "../dispatch/dispatcher.ts";
import { encodeForwarded, ForwardedRequests } from "../transport/forwarded.ts";
import { Forwarder } from "./forwarder.ts";
import { Relay } from "./relay.ts";
import type { Servers } from "./servers.ts";

const credentials = async () => ({
  name: "web1",
  key: "a".repeat(64),
  ip: "",
  addresses: [],
  place: { directory: "", boot: "" },
  isCopy: false,
  leaseMs: 15_000,
});

function through(fake: object, clock: ManualClock): { servers: Servers; forwarder: Forwarder } {
  const servers = fake as Servers;
  return { servers, forwarder: new Forwarder({ servers, clock, leader: () => null, minLogId: () => 0, session: "s" }) };
}

it("local reads include a write of the Consul API", async () => {
  const clock = new ManualClock();
  const { signal } = new AbortController();
  let logId = 7;
  const write: HttpAdapter["handle"] = async () => {
    logId = 8;
    return { status: 200, headers: {}, body: [] };
  };
  const server = new ForwardedRequests({
    dispatcher: {} as Dispatcher,
    scheduler: new TurnScheduler(clock),
    accounts: new Accounts(clock),
    metrics: { request: () => {} },
    clock,
    applied: async () => {},
    state: { appliedLogId: () => logId },
    adapter: async () => ({ handle: write }) as HttpAdapter,
    agents: { identify: () => ({ id: "", name: "", address: "" }), join: async () => "" },
  });
  const call = (_server: string, _name: string, bytes: Uint8Array) =>
    server.answer(bytes, { id: "client", ip: "127.0.0.1" } as NodeInfo, signal);
  const answered = vi.fn();
  const relay = new Relay({
    self: "client",
    ...through({ ranked: () => ["server"], call, holdMs: 0 }, clock),
    reads: { answered },
    credentials,
    followed: () => null,
    session: "r",
    clock,
  });
  const request = { method: "PUT", url: "/v1/agent/service/register", secret: undefined, body: new Uint8Array(0) };
  await relay.send({ ...request, signal, waitMs: 0, changes: ["services"] });
  expect(answered.mock.calls).toEqual([[8, ["services"]]]);
});

it("a blocking query continues with the rest of its wait, also after each server has failed once", async () => {
  const clock = new ManualClock();
  let attempts = 0;
  const call = async () => {
    clock.advance(20_000);
    if (++attempts <= 4) throw new DisterError("DISTER_ERR_NO_SERVER", { reason: "it has stopped" });
    return encodeForwarded({ status: 200, headers: {}, logId: 1 }, new Uint8Array(0));
  };
  const servers = { ranked: () => ["a", "b", "c"], call, recordFailure: () => true, holdMs: 4_000 };
  const relay = new Relay({
    ...through(servers, clock),
    self: "client",
    reads: { answered: () => undefined },
    credentials,
    followed: () => null,
    session: "r",
    clock,
  });
  const repeatUrl = vi.fn(String);
  const request = { method: "GET", url: "/v1/kv/a?index=1", secret: undefined, body: new Uint8Array(0), changes: [] };
  const reply = await relay.send({ ...request, repeatUrl, signal: new AbortController().signal, waitMs: 300_000 });
  expect([reply.status, repeatUrl.mock.calls.flat()]).toEqual([200, [20_000, 40_000, 60_000, 80_000]]);
});

it.each([
  ["a reply", async () => encodeForwarded({ status: 429, headers: {}, logId: 1 }, new Uint8Array(0))],
  ["an error", () => Promise.reject(new DisterError("DISTER_ERR_MESSAGE", { reason: "it is refused" }))],
])("a write that a silent server may have applied is not reported as refused by %s of the next", async (_, refuse) => {
  const clock = new ManualClock();
  const timeout = new DisterError("DISTER_ERR_TIMEOUT", { what: "server a", timeoutMs: 400 });
  const servers = {
    ranked: () => ["a", "b"],
    call: (server: string) => (server === "a" ? Promise.reject(timeout) : refuse()),
    recordFailure: (server: string) => server === "a",
    isOfThisRelease: () => true,
    holdMs: 4_000,
  };
  const relay = new Relay({
    ...through(servers, clock),
    self: "client",
    reads: { answered: () => undefined },
    credentials,
    followed: () => null,
    session: "r",
    clock,
  });
  const request = { method: "PUT", url: "/v1/kv/a", secret: undefined, body: new Uint8Array(0), changes: [] };
  const sent = relay.send({ ...request, isCommand: true, signal: new AbortController().signal, waitMs: 0 });
  await expect(sent).rejects.toMatchObject({ code: "DISTER_ERR_UNKNOWN_OUTCOME" });
});
