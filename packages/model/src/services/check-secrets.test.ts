import { type InstanceSpec, REDACTED } from "@dister/types/internal";
import { InstanceSpecSchema } from "@dister/types/internal/schemas";
import { describe, expect, it } from "vitest";
import { redactInstance } from "./check-secrets.ts";

const node = (more: object = {}): unknown => ({ host: "h", port: 1, checks: [{ type: "redis", ...more }] });

describe("a redacted instance", () => {
  const secret: InstanceSpec = InstanceSpecSchema.parse(node({ user: "u", pass: "hunter2" }));

  const redacted = { ...secret, checks: [{ type: "redis", user: "u", pass: REDACTED }] };

  it("redactInstance returns a copy with stars instead of the password", () => {
    expect(redactInstance(secret)).toEqual(redacted);
    expect(secret.checks[0]!.pass).toBe("hunter2");
    expect(redactInstance(InstanceSpecSchema.parse(node())).checks[0]).not.toHaveProperty("pass");
  });

  it("a redacted instance can be registered again: applying replaces the stars with the stored secret (X11)", () => {
    expect(InstanceSpecSchema.parse(redactInstance(secret))).toEqual(redacted);
  });

  it("redactInstance hides the secrets in a list of checks, which client nodes must not receive", () => {
    const listed = InstanceSpecSchema.parse({ checks: [{ type: "redis", pass: "p" }] });
    expect(redactInstance(listed).checks).toEqual([{ type: "redis", pass: REDACTED }]);
  });

  it("redactInstance hides the headers of a check, which can contain a key (X11)", () => {
    const node = InstanceSpecSchema.parse({
      checks: [{ type: "http", url: "http://h/", headers: "authorization: Bearer s3cret" }],
    });
    const shown = redactInstance(node);
    expect(shown.checks[0]!.headers).toBe(REDACTED);
    expect(InstanceSpecSchema.parse(shown)).toEqual(shown);
  });
});
