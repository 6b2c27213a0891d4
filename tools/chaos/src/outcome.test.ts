import { ERRORS } from "@dister/types";
import { describe, expect, it } from "vitest";
import { outcomeOf } from "./outcome.ts";

const reply = (status: number, isFromApi: boolean, code?: string) =>
  outcomeOf({ kind: "reply", status, isFromApi, code });

describe("outcomeOf", () => {
  it("a reply of the API without a code is ok only with a 2xx status", () => {
    expect(reply(200, true)).toBe("ok");
    expect(reply(500, true)).toBe("unknown");
  });

  it("every documented error is refused, except for the two codes with an unknown outcome", () => {
    const open = Object.keys(ERRORS).filter((code) => reply(503, true, code) === "unknown");
    expect(open.sort()).toEqual(["DISTER_ERR_TIMEOUT", "DISTER_ERR_UNKNOWN_OUTCOME"]);
    expect(reply(400, true, "DISTER_ERR_INVALID")).toBe("refused");
    expect(reply(503, true, "DISTER_ERR_NO_LEADER")).toBe("refused");
  });

  it("every reply with status 504 is unknown, regardless of its code", () => {
    expect(reply(504, true, "DISTER_ERR_UNKNOWN_OUTCOME")).toBe("unknown");
    expect(reply(504, true, "DISTER_ERR_NO_LEADER")).toBe("unknown");
    expect(reply(504, false)).toBe("unknown");
  });

  it("a reply in another form or with an undocumented code is unknown", () => {
    expect(reply(200, false)).toBe("unknown");
    expect(reply(500, false)).toBe("unknown");
    expect(reply(503, true)).toBe("unknown");
    expect(reply(503, true, "DISTER_ERR_NO_SUCH_CODE")).toBe("unknown");
    expect(reply(503, true, "toString")).toBe("unknown");
  });

  it("a request that was not sent is refused, one without a reply is unknown", () => {
    expect(outcomeOf({ kind: "failure", sent: false })).toBe("refused");
    expect(outcomeOf({ kind: "failure", sent: true })).toBe("unknown");
  });
});
