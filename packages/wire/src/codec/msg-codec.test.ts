import { sampleSize } from "@dister/testing/internal";
import { isDisterError, type Msg, type NodeInfo } from "@dister/types";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { decodeMsg, encodeMsg } from "./msg-codec.ts";

const hex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text.replaceAll(/\s/g, ""), "hex"));
const show = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

const INFO: NodeInfo = {
  name: "né",
  group: "g",
  id: "0123456789ABCDEF",
  ip: "10.0.0.1",
  status: 1,
  role: 2,
  raft: 1,
  logid: 4_294_967_296,
  serviceid: 20_001,
  version: "2",
  ports: { raft: 4166, repl: 4167, api: 4168 },
  cluster: "FEDCBA9876543210",
  stateVersion: 3,
  boot: "00112233445566B7",
};

/** The test vector of packages/wire/docs/message.md, written by hand. */
const VECTOR = `006e  0003 6ec3a9  0001 67  0008 31302e302e302e31  0001 32
  0123456789abcdef  01 02 01  0000000100000000  0000000000004e21  1046 1047 1048  01 fedcba9876543210
  03 00112233445566b7  00000002 cafe`;
const MSG: Msg = { head: 110, info: INFO, body: Uint8Array.of(0xca, 0xfe) };

function reason(bytes: Uint8Array): string {
  try {
    decodeMsg(bytes);
  } catch (error) {
    if (!isDisterError(error, "DISTER_ERR_MESSAGE")) throw error;
    return error.message;
  }
  return "accepted";
}

test("the message vector is encoded and decoded", () => {
  expect(show(encodeMsg(MSG))).toBe(show(hex(VECTOR)));
  expect(decodeMsg(hex(VECTOR))).toEqual(MSG);
});

test("a truncated or extended message is refused", () => {
  const vector = hex(VECTOR);
  for (let length = 0; length < vector.length; length++)
    expect(reason(vector.subarray(0, length))).not.toBe("accepted");
  expect(reason(hex(`${VECTOR} 00`))).toContain("1 extra bytes");
});

describe("invalid messages", () => {
  const cases: [string, string, string, string][] = [
    ["a text longer than 512 bytes", "006e  0003", "006e  0201", "too long"],
    ["a text that is not UTF-8", "6ec3a9", "6ec3ff", "not valid UTF-8"],
    ["an unknown status", "01 02 01", "02 02 01", "status 2"],
    ["an unknown role", "01 02 01", "01 03 01", "role 3"],
    ["an unknown raft role", "01 02 01", "01 02 03", "raft role 3"],
    ["a log id above 2^53-1", "0000000100000000", "0020000000000000", "2^53-1"],
    ["an unknown cluster mark", "01 fedcba98", "02 fedcba98", "cluster mark 2"],
    ["state version 0", "03 00112233", "00 00112233", "state version 0"],
    ["a body shorter than its length", "00000002 cafe", "00000003 cafe", "1 bytes are missing"],
    ["a body longer than its length", "00000002 cafe", "00000001 cafe", "1 extra bytes"],
  ];
  test.each(cases)("X1: a message is refused: %s", (_name, from, to, expected) => {
    expect(VECTOR).toContain(from);
    expect(reason(hex(VECTOR.replace(from, to)))).toContain(expected);
  });

  const refused: [string, Partial<Msg>][] = [
    ["a head above 65535", { head: 65_536 }],
    ["a negative head", { head: -1 }],
    ["a malformed id", { info: { ...INFO, id: "0123456789abcdef" } }],
    ["a malformed boot", { info: { ...INFO, boot: "" } }],
    ["state version 256", { info: { ...INFO, stateVersion: 256 } }],
    ["a malformed cluster", { info: { ...INFO, cluster: "x" } }],
    ["a text that is too long", { info: { ...INFO, name: "x".repeat(513) } }],
    ["a port above 65535", { info: { ...INFO, ports: { raft: 65_536, repl: 1, api: 1 } } }],
    ["a negative log id", { info: { ...INFO, logid: -1 } }],
  ];
  test.each(refused)("encoding a message is refused: %s", (_name, change) => {
    expect(() => encodeMsg({ ...MSG, ...change })).toThrow(expect.objectContaining({ code: "DISTER_ERR_INVALID" }));
  });
});

test("a node info without a cluster and with empty texts is decoded unchanged", () => {
  const info: NodeInfo = { ...INFO, name: "", group: "", ip: "", version: "", cluster: "" };
  expect(decodeMsg(encodeMsg({ ...MSG, info })).info).toEqual(info);
});

test("X1: random and mutated bytes cause only message errors, and accepted ones are canonical", async () => {
  const vector = hex(VECTOR);
  const mutated = fc.tuple(fc.nat(vector.length - 1), fc.nat(255)).map(([at, byte]) => {
    const bytes = Uint8Array.from(vector);
    bytes[at] = byte;
    return bytes;
  });
  await fc.assert(
    fc.property(fc.oneof(mutated, fc.uint8Array({ maxLength: 150 })), (bytes) => {
      if (reason(bytes) === "accepted") expect(show(encodeMsg(decodeMsg(bytes)))).toBe(show(bytes));
    }),
    { numRuns: sampleSize(2_000) },
  );
});
