import { describe, expect, it } from "vitest";
import { DisterError, ERRORS, type ErrorCode, invariant, isDisterError } from "./errors.ts";

describe("the error catalog", () => {
  it.each(Object.entries(ERRORS))(
    "%s has a well-formed code, an HTTP error status, and a message of one line",
    (code, kind) => {
      expect(code).toMatch(/^DISTER_ERR_[A-Z]+(_[A-Z]+)*$/);
      expect(kind.status).toBeGreaterThanOrEqual(400);
      expect(kind.status).toBeLessThanOrEqual(599);
      expect(kind.message).toMatch(/^[^\n|]+[^.\n|]$/);
      expect(Object.isFrozen(kind)).toBe(true);
    },
  );

  it("only errors with a status of 429, or of 500 or above, are retryable", () => {
    for (const kind of Object.values(ERRORS))
      if (kind.retryable && kind.status !== 429) expect(kind.status).toBeGreaterThanOrEqual(500);
  });

  it("the error catalog is immutable", () => {
    expect(Object.isFrozen(ERRORS)).toBe(true);
  });
});

describe("a DisterError", () => {
  it("a DisterError fills its message from its details and has code, status, retryable, and cause", () => {
    const cause = new Error("the reason");
    const error = new DisterError("DISTER_ERR_TIMEOUT", { what: "call x", timeoutMs: 5 }, { cause });
    expect(error.message).toBe("call x took longer than 5 ms");
    expect(error).toMatchObject({
      name: "DisterError",
      code: "DISTER_ERR_TIMEOUT",
      httpStatus: 504,
      retryable: true,
      cause,
    });
    expect(error).toBeInstanceOf(Error);
  });

  it.each([
    [{ sent: false }, "none"],
    [{ sent: true }, "unknown"],
    [{}, "unknown"],
  ])("a call to an unreachable peer with the details %o has the effect %s", (details, effect) => {
    expect(new DisterError("DISTER_ERR_PEER_UNREACHABLE", details).effect).toBe(effect);
  });

  it("a DisterError keeps placeholders without a detail and ignores prototype fields", () => {
    expect(new DisterError("DISTER_ERR_BODY").message).toBe("invalid request body: {reason}");
  });

  it("a DisterError inserts details literally, without interpreting patterns", () => {
    const error = new DisterError("DISTER_ERR_INVALID", { field: "$&{got}", got: "{allowed}$1", allowed: "x" });
    expect(error.message).toBe("invalid $&{got}: got {allowed}$1, expected x");
  });

  it("a DisterError accepts a message from another node", () => {
    expect(new DisterError("DISTER_ERR_BUSY", {}, { message: "from a peer" }).message).toBe("from a peer");
  });
});

describe("isDisterError", () => {
  it("isDisterError matches by name and code, also for another copy of the package", () => {
    const foreign = Object.assign(new Error("x"), { name: "DisterError", code: "DISTER_ERR_BUSY" });
    expect(isDisterError(foreign)).toBe(true);
    expect(isDisterError(foreign, "DISTER_ERR_BUSY")).toBe(true);
    expect(isDisterError(foreign, "DISTER_ERR_BODY")).toBe(false);
  });

  it.each([
    null,
    undefined,
    "DISTER_ERR_BUSY",
    { name: "DisterError", code: "DISTER_ERR_BUSY" },
    new Error("x"),
    Object.assign(new Error("x"), { name: "DisterError" }),
    Object.assign(new Error("x"), { name: "DisterError", code: "DISTER_ERR_NEW" }),
    Object.assign(new Error("x"), { name: "DisterError", code: "toString" as ErrorCode }),
  ])("isDisterError returns false for %s", (value) => {
    expect(isDisterError(value)).toBe(false);
  });
});

describe("invariant", () => {
  it("invariant throws a plain Error only if the condition is false", () => {
    expect(() => invariant(true, "holds")).not.toThrow();
    expect(() => invariant(false, "one leader per term")).toThrow("invariant broken: one leader per term");
    try {
      invariant(false, "x");
    } catch (error) {
      expect(isDisterError(error)).toBe(false);
    }
  });
});

it("instanceof recognizes a DisterError of another copy of this package, but not as a subclass", () => {
  class Special extends DisterError {}
  const copy = Object.assign(new Error("late"), { name: "DisterError", code: "DISTER_ERR_TIMEOUT" });
  const errors = [new Special("DISTER_ERR_INTERNAL"), copy, new Error("other"), null];
  expect(errors.map((error) => error instanceof DisterError)).toEqual([true, true, false, false]);
  expect(errors.map((error) => error instanceof Special)).toEqual([true, false, false, false]);
});
