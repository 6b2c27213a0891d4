import { DisterError } from "@dister/types";
import { ROUTES } from "@dister/types/internal";
import type { Accounts } from "../../dispatch/accounts.ts";
import { CallAccount } from "../../dispatch/call-account.ts";
import type { Dispatcher } from "../../dispatch/dispatcher.ts";

/** Runs an operation of the API with the token of the agent. @throws DisterError if the reply is an error. */
export type AgentWrite = (
  operation: "service.setMany" | "instance.deleteMany" | "check.report",
  body: unknown,
  query?: Readonly<Record<string, string>>,
) => Promise<void>;

/**
 * Returns the function with which this node's agent registers and removes instances. Its writes are handled like API requests
 * from 127.0.0.1, with the same access control, limits, and audit trail.
 */
export function agentWrite(
  dispatcher: () => Pick<Dispatcher, "dispatch">,
  accounts: Accounts,
  secret: string | undefined,
): AgentWrite {
  const connection = { key: { name: "the agent" }, close: () => undefined };
  return async (operation, body, query = {}) => {
    const result = Promise.withResolvers<void>();
    void dispatcher().dispatch({
      operation,
      route: ROUTES[operation].route,
      query,
      requestId: undefined,
      withoutStreams: {},
      caller: { secret, address: "127.0.0.1", channel: "loopback" },
      account: new CallAccount(accounts, connection, 0),
      signal: new AbortController().signal,
      body: () => Buffer.from(JSON.stringify(body)),
      send: ({ body }) =>
        body.code === undefined
          ? result.resolve()
          : result.reject(new DisterError(body.code, body.details, { message: body.detail })),
    });
    return result.promise;
  };
}
