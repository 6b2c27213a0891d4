import type { HealthReport } from "@dister/client";
import { DisterError } from "@dister/types";
import { afterAll, expect, test, vi } from "vitest";

vi.stubGlobal("location", { origin: "http://dister.invalid" });
vi.stubGlobal("sessionStorage", { getItem: () => "secret", removeItem: () => undefined });
afterAll(() => void vi.unstubAllGlobals());
const { client, refreshSession, tokenPrompt } = await import("./session.ts");

test("the reason for a rejected token remains after a further read of the session", async () => {
  const rejection = new DisterError("DISTER_ERR_TOKEN", { got: "a revoked token" });
  vi.spyOn(client, "health").mockResolvedValue({ ready: true } as HealthReport);
  vi.spyOn(client.tokens, "self").mockRejectedValue(rejection);
  await refreshSession();
  await refreshSession();
  expect(tokenPrompt.value).toBe(rejection.message);
});
