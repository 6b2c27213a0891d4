import { TurnScheduler } from "@dister/model";
import { ManualClock } from "@dister/testing";
import type { NodeInfo, OperationName, Route } from "@dister/types";
import { expect, it } from "vitest";
import type { Dispatcher } from "../dispatch/dispatcher.ts";
import type { ApiRequest } from "../dispatch/request.ts";
import { encodeForwarded, ForwardedRequests } from "./forwarded.ts";

/** Sends 30 requests with replies of 1 MiB at once, and returns the number of refused replies. */
async function refusedOf(operation: OperationName, route: Route): Promise<number> {
  const reply = { status: 200, logId: 1, body: { result: 1, message: "ok", data: "x".repeat(1024 * 1024) } } as const;
  const dispatcher = { dispatch: async (request: ApiRequest) => await request.send(reply) } as Dispatcher;
  const requests = new ForwardedRequests({
    dispatcher,
    scheduler: new TurnScheduler(new ManualClock()),
    applied: async () => {},
  });
  const answers = Array.from({ length: 30 }, (_, id) => {
    const bytes = encodeForwarded({ id, operation, route, query: {}, minLogId: 0 }, new Uint8Array(0));
    return requests.answer(bytes, { id: "client", ip: "127.0.0.1" } as NodeInfo, new AbortController().signal);
  });
  return (await Promise.allSettled(answers)).filter(({ status }) => status === "rejected").length;
}

it("limits the large replies to reads, but never refuses the reply to a write", async () => {
  expect(await refusedOf("kv.get", "GET /kv")).toBe(15);
  expect(await refusedOf("txn.run", "POST /txn")).toBe(0);
});

it("a client node cannot cancel the request of another one with the same ids", async () => {
  const [started, finished] = [Promise.withResolvers<AbortSignal>(), Promise.withResolvers<void>()];
  const dispatch = (request: ApiRequest) => {
    started.resolve(request.signal);
    return finished.promise;
  };
  const scheduler = new TurnScheduler(new ManualClock());
  const requests = new ForwardedRequests({
    dispatcher: { dispatch } as Dispatcher,
    scheduler,
    applied: async () => {},
  });
  const head = { id: 1, operation: "kv.get", route: "GET /kv", query: {}, minLogId: 0 };
  const [own, other] = [new AbortController().signal, new AbortController().signal];
  void requests.answer(encodeForwarded(head, new Uint8Array(0)), { id: "client", ip: "127.0.0.1" } as NodeInfo, own);
  const signal = await started.promise;
  requests.cancel(1, other);
  expect(signal.aborted).toBe(false);
  requests.cancel(1, own);
  expect(signal.aborted).toBe(true);
  finished.resolve();
});
