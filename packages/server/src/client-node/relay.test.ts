import { TurnScheduler } from "@dister/model";
import { ManualClock } from "@dister/testing";
import type { HttpAdapter, NodeInfo } from "@dister/types";
import { expect, it, vi } from "vitest";
import { Accounts } from "../dispatch/accounts.ts";
import type { Dispatcher } from "../dispatch/dispatcher.ts";
import { ForwardedRequests } from "../transport/forwarded.ts";
import { Relay } from "./relay.ts";
import type { Servers } from "./servers.ts";

it("local reads include a write of the Consul API", async () => {
  const [clock, { signal }] = [new ManualClock(), new AbortController()];
  let logId = 7;
  const write: HttpAdapter["handle"] = async () => {
    logId = 8;
    return { status: 200, headers: {}, body: [] };
  };
  const server = new ForwardedRequests({
    dispatcher: {} as Dispatcher,
    scheduler: new TurnScheduler(clock),
    accounts: new Accounts(clock),
    applied: async () => {},
    state: { appliedLogId: () => logId },
    adapter: async () => ({ handle: write }) as HttpAdapter,
    agents: { addressOf: () => "", join: async () => "" },
  });
  const call = (_server: string, _name: string, bytes: Uint8Array) =>
    server.relay(bytes, { id: "client", ip: "127.0.0.1" } as NodeInfo, signal);
  const answered = vi.fn();
  const relay = new Relay({
    self: "client",
    servers: { ranked: () => ["server"], call, holdMs: 0 } as Partial<Servers> as Servers,
    reads: { answered },
    credentials: async () => ({ name: "web1", key: "a".repeat(64), ip: "", leaseMs: 15_000 }),
    isUnencrypted: false,
    clock,
  });
  const request = { method: "PUT", url: "/v1/agent/service/register", secret: undefined, body: new Uint8Array(0) };
  await relay.send({ ...request, signal, waitMs: 0, changes: ["services"] });
  expect(answered.mock.calls).toEqual([[8, ["services"]]]);
});
