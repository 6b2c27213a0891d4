import { type Client, connect, DisterError, type ErrorCode, isDisterError, type TokenView } from "@dister/client";
import { startTestNode, type TestNode } from "@dister/daemon/testing";

export const client = connect({ urls: "http://127.0.0.1:4168" });

export async function typed(): Promise<unknown[]> {
  const node: TestNode = await startTestNode({ Role: "server", Checks: { dampingMs: 0 } });
  const same: Client = node.client;
  const text: string | undefined = await same.kv.get("a");
  const tokens: readonly TokenView[] = await client.tokens.list();
  // @ts-expect-error Types that come from schemas are not `any`.
  const wrong: string = (await client.kv.set("a", "b")).logId;
  // @ts-expect-error Nor are those of the configuration.
  await startTestNode({ Role: "leader" });
  return [text, tokens, wrong];
}

export function codeOf(error: unknown): ErrorCode | undefined {
  if (isDisterError(error, "DISTER_ERR_TIMEOUT")) return error.code;
  return error instanceof DisterError ? error.code : undefined;
}
