import { sampleSize } from "@dister/testing/internal";
import { isDisterError, LIMITS, type RaftMessage } from "@dister/types";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { decodeRaftMessage, encodeRaftFrame, encodeRaftMessage, raftMessageBytes } from "./raft-codec.ts";

const hex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text.replaceAll(/\s/g, ""), "hex"));
const show = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
const T7 = "0000000000000007";

/** Test vectors, written by hand according to packages/wire/docs/message.md. */
const VECTORS: readonly [RaftMessage, string][] = [
  [
    { type: "vote", term: 7, pre: true, last: { index: 5, term: 3 }, transfer: false },
    `01 01 ${T7} 0000000000000005 0000000000000003`,
  ],
  [{ type: "voteReply", term: 7, pre: false, granted: true, asked: 8 }, `02 02 ${T7} 0000000000000008`],
  [
    {
      type: "append",
      term: 7,
      prev: { index: 8, term: 3 },
      entries: [
        { index: 9, term: 7, r: 9_999, kind: 0, payload: Uint8Array.of(0xca, 0xfe) },
        { index: 10, term: 7, r: 0, kind: 1, payload: new Uint8Array(0) },
      ],
      commit: 6,
    },
    `03 00 ${T7} 0000000000000008 0000000000000003 0000000000000006 00000002
     ${T7} 270f 00 00000002 cafe  ${T7} 0000 01 00000000`,
  ],
  [
    { type: "appendReply", term: 7, ok: false, index: 8, hint: { index: 4, term: 2 } },
    `04 00 ${T7} 0000000000000008 0000000000000004 0000000000000002`,
  ],
  [
    { type: "appendReply", term: 7, ok: true, index: 10, hint: { index: 0, term: 0 } },
    `04 01 ${T7} 000000000000000a 0000000000000000 0000000000000000`,
  ],
  [
    { type: "heartbeat", term: 7, commit: 4_294_967_297, leaderCommit: 4_294_967_298, round: 0 },
    `05 00 ${T7} 0000000100000001 0000000100000002 0000000000000000`,
  ],
  [{ type: "heartbeatReply", term: 2 ** 52, round: 1 }, "06 00 0010000000000000 0000000000000001"],
  [
    { type: "damagedReply", term: 7, matched: 0, hint: { index: 4, term: 2 } },
    `0d 00 ${T7} 0000000000000000 0000000000000004 0000000000000002`,
  ],
  [{ type: "readIndex", term: 7, id: 258 }, `07 00 ${T7} 0000000000000102`],
  [{ type: "readIndexReply", term: 7, id: 258, index: 9 }, `08 00 ${T7} 0000000000000102 0000000000000009`],
  [{ type: "readIndexReply", term: 7, id: 258, index: -1 }, `08 01 ${T7} 0000000000000102 0000000000000000`],
  [{ type: "timeoutNow", term: 7 }, `09 00 ${T7}`],
  [{ type: "compare", term: 0, round: 1 }, "0a 00 0000000000000000 0000000000000001"],
  [
    {
      type: "compareReply",
      term: 7,
      round: 1,
      last: { index: 5, term: 3 },
      scoreCount: 2,
      score: 815,
      leaderAlive: true,
    },
    `0b 01 ${T7} 0000000000000001 0000000000000005 0000000000000003 0000000000000002 000000000000032f`,
  ],
  [{ type: "stand", term: 7 }, `0c 00 ${T7}`],
];

function reason(bytes: Uint8Array): string {
  try {
    decodeRaftMessage(bytes);
  } catch (error) {
    if (!isDisterError(error, "DISTER_ERR_MESSAGE")) throw error;
    return error.message;
  }
  return "accepted";
}

describe("test vectors", () => {
  test.each(VECTORS)("%o is encoded and decoded as documented", (message, text) => {
    expect(show(encodeRaftMessage(message))).toBe(show(hex(text)));
    expect(decodeRaftMessage(hex(text))).toEqual(message);
    expect(show(encodeRaftFrame(message)).slice(40)).toBe(show(hex(text)));
  });

  test.each(VECTORS)("a truncated or extended form of %o is refused", (_message, text) => {
    const vector = hex(text);
    for (let length = 0; length < vector.length; length++) {
      expect(reason(vector.subarray(0, length))).not.toBe("accepted");
    }
    expect(reason(hex(`${text} 00`))).toContain("1 extra bytes");
  });

  test.each(VECTORS)("an unused bit is refused in %o", (_message, text) => {
    const bytes = hex(text);
    bytes[1]! |= 0x80;
    expect(reason(bytes)).toContain("bits");
  });
});

describe("invalid messages", () => {
  const append = (count: string, entries: string): Uint8Array =>
    hex(`03 00 ${T7} 0000000000000008 0000000000000003 0000000000000006 ${count} ${entries}`);
  const cases: [string, Uint8Array, string][] = [
    ["type 0", hex(`00 00 ${T7}`), "type 0"],
    ["an unknown type", hex(`0e 00 ${T7}`), "type 14"],
    ["a number above 2^53-1", hex(`07 00 ${T7} 0020000000000000`), "above 2^53-1"],
    ["a term above 2^52", hex("09 00 0010000000000001"), "term 4503599627370497 is above"],
    [
      "an index with a log id above the safe integers",
      hex(`05 00 ${T7} 000000d1b71758e2 0000000000000000`),
      "index 900719925474 is",
    ],
    [
      "an entry of a later term than the message",
      append("00000001", "0000000000000008 0000 00 00000000"),
      "has term 8",
    ],
    [
      "an entry of an earlier term than the previous one",
      append("00000001", "0000000000000002 0000 00 00000000"),
      "has term 2",
    ],
    ["a refused read index with an index", hex(`08 01 ${T7} 0000000000000001 0000000000000001`), "has an index"],
    ["more entries than bytes", append("00000002", `${T7} 0000 00 00000000`), "do not fit"],
    ["more entries than allowed", append("00001001", ""), "above 4096"],
    ["2^32-1 entries", append("ffffffff", ""), "above 4096"],
    ["an entry of term 0", append("00000001", "0000000000000000 0000 00 00000000"), "term 0"],
    ["an entry with r 10000", append("00000001", `${T7} 2710 00 00000000`), "10000"],
    ["an entry of an unknown kind", append("00000001", `${T7} 0000 03 00000000`), "kind 3"],
    ["a payload above the limit", append("00000001", `${T7} 0000 00 00700001`), "7340033"],
    ["a payload longer than the message", append("00000001", `${T7} 0000 00 00000002 ff`), "1 bytes are missing"],
    [
      "an index above the limit",
      hex(`03 00 ${T7} 000000d1b71758e1 0000000000000003 0000000000000006 00000001 ${T7} 0000 00 00000000`),
      "index is above",
    ],
  ];
  test.each(cases)("X1: a Raft message is refused: %s", (_name, bytes, expected) => {
    expect(reason(bytes)).toContain(expected);
  });

  test.each([-1, 0.5, Number.NaN, 2 ** 53, Number.POSITIVE_INFINITY])("encoding the term %d is refused", (term) => {
    expect(() => encodeRaftMessage({ type: "stand", term })).toThrow(
      expect.objectContaining({ code: "DISTER_ERR_INVALID" }),
    );
  });

  test("encoding entries with a gap is refused", () => {
    const entries = [{ index: 3, term: 1, r: 0, kind: 0, payload: new Uint8Array(0) } as const];
    const message: RaftMessage = { type: "append", term: 1, prev: { index: 1, term: 1 }, entries, commit: 0 };
    expect(() => encodeRaftMessage(message)).toThrow("invalid entry.index");
  });
});

describe("memory", () => {
  test("encoding copies payloads, and decoding returns views", () => {
    const payload = Uint8Array.of(1, 2, 3);
    const entries = [{ index: 1, term: 1, r: 0, kind: 0, payload } as const];
    const bytes = encodeRaftMessage({ type: "append", term: 1, prev: { index: 0, term: 0 }, entries, commit: 0 });
    payload.fill(9);
    const read = decodeRaftMessage(bytes);
    expect(read.type === "append" && [...read.entries[0]!.payload]).toEqual([1, 2, 3]);
    expect(read.type === "append" && read.entries[0]!.payload.buffer).toBe(bytes.buffer);
  });
});

const upTo = (max: number): fc.Arbitrary<number> =>
  fc.oneof(fc.nat({ max }), fc.nat(300), fc.constantFrom(0, 2 ** 32 - 1, 2 ** 32, max));
const number = upTo(2 ** 53 - 1);
const term = upTo(LIMITS.termMax);
const index = upTo(LIMITS.indexMax);
const position = fc.record({ index, term });
const entryBody = fc.record({
  r: fc.integer({ min: 0, max: 9_999 }),
  kind: fc.constantFrom(0 as const, 1 as const, 2 as const),
  payload: fc.uint8Array({ maxLength: 40 }),
});
const appendMessage = fc
  .record({
    index: fc.nat(2 ** 30),
    // Terms never decrease in a log, and no entry has a later term than the leader.
    terms: fc
      .array(upTo(LIMITS.termMax - 1), { minLength: 7, maxLength: 7 })
      .map((terms) => terms.sort((a, b) => a - b)),
    bodies: fc.array(entryBody, { maxLength: 5 }),
    commit: index,
  })
  .map(({ index, terms, bodies, commit }): RaftMessage => {
    const entries = bodies.map((body, at) => ({ index: index + 1 + at, term: terms[at + 1]! + 1, ...body }));
    return { type: "append", term: terms[6]! + 1, prev: { index, term: terms[0]! }, entries, commit };
  });
const flag = fc.boolean();
const message: fc.Arbitrary<RaftMessage> = fc.oneof(
  appendMessage,
  fc.record({ type: fc.constant("vote" as const), term, pre: flag, last: position, transfer: flag }),
  fc.record({ type: fc.constant("voteReply" as const), term, pre: flag, granted: flag, asked: term }),
  fc.record({ type: fc.constant("appendReply" as const), term, ok: flag, index, hint: position }),
  fc.record({ type: fc.constant("heartbeat" as const), term, commit: index, leaderCommit: index, round: number }),
  fc.record({ type: fc.constant("heartbeatReply" as const), term, round: number }),
  fc.record({ type: fc.constant("damagedReply" as const), term, matched: index, hint: position }),
  fc.record({ type: fc.constant("readIndex" as const), term, id: number }),
  fc.record({
    type: fc.constant("readIndexReply" as const),
    term,
    id: number,
    index: fc.oneof(index, fc.constant(-1)),
  }),
  fc.record({ type: fc.constantFrom("timeoutNow" as const, "stand" as const), term }),
  fc.record({ type: fc.constant("compare" as const), term, round: number }),
  fc.record({
    type: fc.constant("compareReply" as const),
    term,
    round: number,
    last: position,
    scoreCount: number,
    score: number,
    leaderAlive: flag,
  }),
);

describe("properties", () => {
  test("every message is decoded unchanged and has the calculated size", async () => {
    await fc.assert(
      fc.property(message, (given) => {
        const bytes = encodeRaftMessage(given);
        expect(bytes.length).toBe(raftMessageBytes(given));
        expect(decodeRaftMessage(bytes)).toEqual(given);
      }),
      { numRuns: sampleSize(500) },
    );
  });

  test("X1: random bytes and mutated messages cause only message errors, and accepted ones are canonical", async () => {
    const mutated = fc.tuple(message, fc.nat(), fc.nat(255)).map(([given, at, byte]) => {
      const bytes = encodeRaftMessage(given);
      bytes[at % bytes.length] = byte;
      return Uint8Array.from(bytes);
    });
    await fc.assert(
      fc.property(fc.oneof(mutated, fc.uint8Array({ maxLength: 120 })), (bytes) => {
        if (reason(bytes) === "accepted") expect(show(encodeRaftMessage(decodeRaftMessage(bytes)))).toBe(show(bytes));
      }),
      { numRuns: sampleSize(3_000) },
    );
  });
});
