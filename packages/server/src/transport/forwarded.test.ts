import { TurnScheduler } from "@dister/model/scheduling";
import { ManualClock } from "@dister/testing";
import type { NodeInfo } from "@dister/types";
import { expect, it } from "vitest";
import { Accounts } from "../dispatch/accounts.ts";
import type { Dispatcher } from "../dispatch/dispatcher.ts";
import type { ApiRequest } from "../dispatch/request.ts";
import { encodeForwarded, ForwardedRequests } from "./forwarded.ts";

it("a client node cannot cancel the request of another one with the same ids", async () => {
  const started = Promise.withResolvers<AbortSignal>();
  const finished = Promise.withResolvers<void>();
  const dispatch = (request: ApiRequest) => {
    started.resolve(request.signal);
    return finished.promise;
  };
  const scheduler = new TurnScheduler(new ManualClock());
  const requests = new ForwardedRequests({
    dispatcher: { dispatch } as Dispatcher,
    scheduler,
    accounts: new Accounts(new ManualClock()),
    metrics: { request: () => {} },
    clock: new ManualClock(),
    applied: async () => {},
    state: { appliedLogId: () => 0 },
    adapter: () => Promise.reject(new Error("no adapter")),
    agents: { identify: () => ({ id: "", name: "", address: "" }), join: async () => "" },
  });
  const head = { id: 1, operation: "kv.value", query: {}, minLogId: 0 };
  const own = new AbortController().signal;
  const other = new AbortController().signal;
  void requests.answer(encodeForwarded(head, new Uint8Array(0)), { id: "client", ip: "127.0.0.1" } as NodeInfo, own);
  const signal = await started.promise;
  requests.cancel({ id: 1 }, other);
  expect(signal.aborted).toBe(false);
  requests.cancel({ id: 1 }, own);
  expect(signal.aborted).toBe(true);
  finished.resolve();
});
