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
