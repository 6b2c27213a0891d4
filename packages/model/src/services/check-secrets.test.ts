import { REDACTED, type ServiceNode } from "@dister/types/internal";
import { ServiceNodeSchema } from "@dister/types/internal/schemas";
import { describe, expect, it } from "vitest";
import { redactNode } from "./check-secrets.ts";

const node = (more: object = {}): unknown => ({ host: "h", port: 1, ...more });

describe("a redacted instance", () => {
  const secret: ServiceNode = ServiceNodeSchema.parse(node({ user: "u", pass: "hunter2" }));

  it("redactNode returns a copy with stars instead of the password", () => {
    expect(redactNode(secret)).toEqual({ ...secret, pass: REDACTED });
    expect(secret.pass).toBe("hunter2");
    expect(redactNode(ServiceNodeSchema.parse(node()))).not.toHaveProperty("pass");
  });

  it("a redacted instance can be registered again: applying replaces the stars with the stored secret (X11)", () => {
    expect(ServiceNodeSchema.parse(redactNode(secret))).toEqual({ ...secret, pass: REDACTED });
  });

  it("redactNode hides the secrets in a list of checks, which client nodes must not receive", () => {
    const listed = ServiceNodeSchema.parse({ checks: [{ type: "redis", pass: "p" }] });
    expect(redactNode(listed).checks).toEqual([{ type: "redis", pass: REDACTED }]);
  });

  it("redactNode hides the headers of a check, which can contain a key (X11)", () => {
    const node = ServiceNodeSchema.parse({ url: "http://h/", headers: "authorization: Bearer s3cret" });
    const shown = redactNode(node);
    expect(shown.headers).toBe(REDACTED);
    expect(ServiceNodeSchema.parse(shown)).toEqual(shown);
  });
});
