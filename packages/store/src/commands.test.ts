import { sampleSize } from "@dister/testing/internal";
import { type Command, LIMITS, type ServiceSpec, type StampedCommand } from "@dister/types";
import { CHECK_STATUSES, INSTANCE_MODES, INSTANCE_STATE_FIELDS } from "@dister/types/internal";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { txn } from "../test/history.ts";
import { decodeCommand, encodeCommand } from "./commands.ts";

// 1,790,000,000,000 ms = 0x01a0c4506c00. Written by hand according to packages/store/docs/command.md.
const TIME_MS = 1_790_000_000_000;
/** Log time of one day, and the wall clock. */
const TIME = "000005265c00 01a0c4506c00";
/** Version 3, no authorization, the times, and the request id `r1`. */
const HEAD = `07 00 ${TIME} 02 7231`;

/** A minimal definition: required fields are validated before a command exists. */
const definition = (fields: object) => JSON.parse(JSON.stringify({ name: "s", ...fields })) as ServiceSpec;

const GOLDEN: readonly [name: string, hex: string, command: Command][] = [
  [
    "kvSet",
    `${HEAD} 01  02  01 61 01 31  02 c3a9 00`,
    {
      type: "kvSet",
      pairs: [
        ["a", "1"],
        ["é", ""],
      ],
    },
  ],
  [
    "kvDelete",
    `${HEAD} 02  01  09 5f5f70726f746f5f5f`,
    {
      type: "kvDelete",
      keys: ["__proto__"],
    },
  ],
  [
    "serviceSet",
    // {"id":"a","port":80,"weight":1,"checks":[]}
    `${HEAD} 03  01  00 01 73  01 2b 7b226964223a2261222c22706f7274223a38302c22776569676874223a312c22636865636b73223a5b5d7d`,
    { type: "serviceSet", services: [definition({ instances: [{ id: "a", port: 80, weight: 1, checks: [] }] })] },
  ],
  ["serviceDelete", `${HEAD} 04  01  03 776562`, { type: "serviceDelete", names: ["web"] }],
  [
    "serviceStatus",
    // definedIndex 300 = 0b10_0101100: ac 02
    `${HEAD} 05  03  01 03 776562 03 683a31 01 31 ac02 00 02 6f6b  00 03 776562 01 61 01 31 00 02  02 03 776562 01 62 01 63 07 03`,
    {
      type: "serviceStatus",
      changes: [
        { service: "web", id: "h:1", check: "1", definedIndex: 300, status: "passing", output: "ok" },
        { service: "web", id: "a", check: "1", definedIndex: 0, status: "unknown" },
        { service: "web", id: "b", check: "c", definedIndex: 7, status: "critical", reachable: true },
      ],
    },
  ],
  [
    "instanceSet",
    // {"id":"a","weight":1,"checks":[]}
    `${HEAD} 06  01  01  01 01 73 00  01 21 7b226964223a2261222c22776569676874223a312c22636865636b73223a5b5d7d  07`,
    {
      type: "instanceSet",
      ifLease: 7,
      services: [definition({ lastResort: false, instances: [{ id: "a", weight: 1, checks: [] }] })],
    },
  ],
  [
    "instanceDelete",
    `${HEAD} 07  02  03 776562 03 683a31  03 776562 02 c3a9`,
    {
      type: "instanceDelete",
      instances: [
        { service: "web", id: "h:1" },
        { service: "web", id: "é" },
      ],
    },
  ],
  [
    "instanceMode",
    `${HEAD} 08  03  00 03 776562 03 683a31 00  01 03 776562 01 61 01 07  00 03 776562 01 62 02`,
    {
      type: "instanceMode",
      changes: [
        { service: "web", id: "h:1", mode: "active" },
        { service: "web", id: "a", mode: "draining", lease: 7 },
        { service: "web", id: "b", mode: "maintenance" },
      ],
    },
  ],
  [
    "txn",
    `${HEAD} 09  01  01 01 00 01 61 00 01 31  03 00 03 01 6b 01 76 00 03 01 6b 04 01 6c 07 01 61 00 01  01 02 00  e807`,
    {
      type: "txn",
      compare: [{ field: "value", name: "a", is: "=", to: "1" }],
      then: [
        { type: "put", key: "k", value: "v", encoding: "base64", lease: 0 },
        { type: "get", key: "k" },
        { type: "lock", name: "l", lease: 7, value: "a", delayMs: 0, waits: true },
      ],
      else: [{ type: "deletePrefix", prefix: "" }],
      ttlMs: 1_000,
    },
  ],
  [
    "txn",
    `${HEAD} 09  00  01 05 00 01 61 00 04 41413d3d  00  00`,
    {
      type: "txn",
      compare: [{ field: "value", name: "a", is: "=", to: "AA==", encoding: "base64" }],
      then: [],
      else: [],
    },
  ],
  [
    "a txn with a message and a forced release",
    `${HEAD} 09  00  00  02 00 10 01 6b 01 76 01 6d  05 01 01 6c 07  00`,
    {
      type: "txn",
      compare: [],
      then: [
        { type: "put", key: "k", value: "v", message: "m" },
        { type: "unlock", name: "l", lease: 7, isForced: true },
      ],
      else: [],
    },
  ],
  ["leaseRenew", `${HEAD} 11  02 07 08`, { type: "leaseRenew", leases: [7, 8] }],
  ["timersStart", `${HEAD} 12  01`, { type: "timersStart", kind: "checks" }],
  ["leaseAdd", `${HEAD} 0f  01  e807  01 6e`, { type: "leaseAdd", lease: { ttlMs: 1_000, name: "n" } }],
  ["leaseEnd", `${HEAD} 0a  02 07 08 01`, { type: "leaseEnd", leases: [7, 8], isExpiry: true }],
  ["digest", `${HEAD} 13`, { type: "digest" }],
];

const bytesOf = (hex: string) => Buffer.from(hex.replaceAll(" ", ""), "hex");
const refused = (hex: string) => () => decodeCommand(bytesOf(hex));
const refusal = (reason: string | RegExp) =>
  expect.objectContaining({ code: "DISTER_ERR_COMMAND", message: expect.stringMatching(reason) });

describe("golden bytes of commands", () => {
  test("the golden bytes of a fingerprint match in both directions", () => {
    const bytes = bytesOf(`07 02 ${TIME} 02 7231 ac02 02 00`);
    const command = { type: "kvDelete", keys: [] } as const;
    const stamped = { requestId: "r1", timeMs: 86_400_000, wallMs: TIME_MS, fingerprint: 300, command };
    expect(Buffer.from(encodeCommand(stamped))).toEqual(bytes);
    expect(decodeCommand(bytes)).toEqual(stamped);
  });

  for (const [name, hex, command] of GOLDEN) {
    test(`the golden bytes of ${name} match in both directions`, () => {
      const stamped = { requestId: "r1", timeMs: 86_400_000, wallMs: TIME_MS, command };
      expect(Buffer.from(encodeCommand(stamped)).toString("hex")).toBe(hex.replaceAll(" ", ""));
      expect(decodeCommand(bytesOf(hex))).toEqual(stamped);
    });

    test(`decodeCommand rejects truncated golden bytes of ${name}`, () => {
      const bytes = bytesOf(hex);
      for (let length = 0; length < bytes.length; length++) {
        expect(() => decodeCommand(bytes.subarray(0, length)), `${length} bytes`).toThrow(refusal(/./));
      }
    });
  }
});

describe("decodeCommand", () => {
  test("decodeCommand rejects an unknown version", () => {
    expect(refused(`02 00 ${TIME} 02 7231 02 00`)).toThrow(refusal("unknown version 2"));
  });

  test("decodeCommand rejects an unknown type", () => {
    expect(refused(`${HEAD} 00 00`)).toThrow(refusal("command.type: got 0"));
    expect(refused(`${HEAD} 7f 00`)).toThrow(refusal("command.type: got 127"));
  });

  test("decodeCommand rejects bytes after the last field", () => {
    expect(refused(`${HEAD} 02 00 00`)).toThrow(refusal("1 unexpected bytes"));
  });

  test("decodeCommand rejects a number with leading zeros or above 2^53 - 1", () => {
    expect(refused(`${HEAD} 02 8000`)).toThrow(refusal("leading zeros"));
    expect(refused(`${HEAD} 05 01 00 01 61 01 61 01 31 ffffffffffffff7f 00`)).toThrow(refusal("expected an integer"));
    expect(refused(`${HEAD} 05 01 00 01 61 01 61 01 31 ffffffffffffffff01 00`)).toThrow(refusal("too many bytes"));
  });

  test("decodeCommand rejects invalid UTF-8 and accepts U+FFFD", () => {
    for (const broken of ["01 ff", "02 c3c3", "03 eda080", "02 c080", "03 f09f98"]) {
      expect(refused(`${HEAD} 02 01 ${broken}`), broken).toThrow(refusal("invalid UTF-8"));
    }
    expect(decodeCommand(bytesOf(`${HEAD} 02 01 03 efbfbd`)).command).toEqual({
      type: "kvDelete",
      keys: ["\uFFFD"],
    });
  });

  test("decodeCommand rejects an empty or too long request id, and an empty key", () => {
    expect(refused(`07 00 ${TIME} 00 02 00`)).toThrow(refusal("requestId: got 0 bytes"));
    expect(refused(`07 00 ${TIME} 8201 ${"61".repeat(130)} 02 00`)).toThrow(refusal("requestId: got 130 char"));
    expect(refused(`${HEAD} 02 01 00`)).toThrow(refusal("got 0 bytes"));
    expect(refused(`${HEAD} 01 01 00 00`)).toThrow(refusal("got 0 bytes"));
    expect(refused(`${HEAD} 04 01 00`)).toThrow(refusal("got 0 bytes"));
  });

  test("decodeCommand rejects a key of 1025 bytes and more than 10,000 keys", () => {
    expect(refused(`${HEAD} 02 01 8108 ${"61".repeat(1025)}`)).toThrow(refusal("got 1025 bytes, expected 1 to 1024"));
    expect(refused(`${HEAD} 02 914e`)).toThrow(refusal("got 10001 elements, expected at most 10000"));
  });

  test("decodeCommand rejects an unknown status and an unknown mode", () => {
    expect(refused(`${HEAD} 05 01 00 01 61 01 61 01 31 00 04`)).toThrow(
      refusal("status: got 4, expected an integer from 0 to 3"),
    );
    expect(refused(`${HEAD} 08 01 00 01 61 01 61 03`)).toThrow(refusal("mode: got 3, expected an integer from 0 to 2"));
  });

  test.each(["05", "07", "08"])(
    "decodeCommand rejects in type %s: an empty name, an empty id, an id of 901 bytes, 10,001 instances",
    (type) => {
      const one = `${HEAD} ${type} 01 ${type === "07" ? "" : "00"}`;
      expect(refused(`${one} 00 01 61 00 00`)).toThrow(refusal("got 0 bytes"));
      expect(refused(`${one} 01 61 00 00 00`)).toThrow(refusal("got 0 bytes"));
      expect(refused(`${one} 01 61 8507 ${"61".repeat(901)} 00 00`)).toThrow(
        refusal("got 901 bytes, expected 1 to 900"),
      );
      expect(refused(`${HEAD} ${type} 914e`)).toThrow(refusal("got 10001 elements, expected at most 10000"));
    },
  );

  test("decodeCommand rejects an instance with invalid JSON, invalid fields, or another encoding", () => {
    const withInstance = (json: string, type = "03") => {
      const bytes = Buffer.from(json);
      const length = bytes.length < 128 ? [bytes.length] : [(bytes.length & 0x7f) | 0x80, bytes.length >> 7];
      return `${HEAD} ${type} ${type === "06" ? "00" : ""} 01 00 01 73 01 ${Buffer.from(length).toString("hex")} ${bytes.toString("hex")}`;
    };
    expect(refused(withInstance("{"))).toThrow(refusal("not valid JSON"));
    for (const json of ["[]", "null"]) expect(refused(withInstance(json))).toThrow(refusal("an object"));
    const valid = { id: "a", weight: 1, checks: [] };
    const wrongFields: [name: string, fields: object][] = [
      ...[undefined, "", 1, "\ud800", "a".repeat(301)].map((id): [string, object] => ["id", { id }]),
      ["host", { host: 1 }],
      ["port", { port: "8080" }],
      ["weight", { weight: undefined }],
      ["status", { status: 0 }],
      ["draining", { draining: "true" }],
      ["tags", { tags: "t" }],
      ["tags", { tags: [1] }],
      ["meta", { meta: ["m"] }],
      ["meta", { meta: { m: 1 } }],
      ["intervalMs", { intervalMs: 1 }],
      ["intervalMs", { checks: [{ type: "tcp", intervalMs: "1" }] }],
      ["status", { consul: { checks: [{ id: "up", status: "fine" }] } }],
      // The row of the instance could not be encoded.
      ["id", { checks: [{ type: "tcp", id: "" }] }],
      ["checks", { checks: new Array(LIMITS.instanceChecksMax + 1).fill({ type: "tcp" }) }],
      // The state of an instance is not part of its definition.
      ...INSTANCE_STATE_FIELDS.map((field): [string, object] => [field, { [field]: 1 }]),
    ];
    for (const [name, fields] of wrongFields) {
      const json = JSON.stringify({ ...valid, ...fields });
      for (const type of ["03", "06"]) expect(refused(withInstance(json, type)), json).toThrow(refusal(` ${name}`));
    }
    const longest = JSON.stringify({ ...valid, id: "a".repeat(300) });
    expect(() => decodeCommand(bytesOf(withInstance(longest)))).not.toThrow();
    expect(refused(withInstance(JSON.stringify(valid, null, 1)))).toThrow(refusal("canonical form"));
  });
});

describe("encodeCommand", () => {
  const encode = (command: Command, given: Partial<StampedCommand> = {}) =>
    expect(() => encodeCommand({ requestId: "r1", timeMs: 1, wallMs: 1, command, ...given }));
  const invalid = (message: string) =>
    expect.objectContaining({ code: "DISTER_ERR_INVALID", message: expect.stringContaining(message) });
  const nothing: Command = { type: "kvDelete", keys: [] };

  test("encodeCommand rejects invalid request ids, times, and keys", () => {
    encode(nothing, { requestId: "" }).toThrow(invalid("requestId"));
    encode(nothing, { requestId: "x".repeat(130) }).toThrow(invalid("requestId"));
    encode(nothing, { timeMs: -1 }).toThrow(invalid("invalid timeMs"));
    encode(nothing, { timeMs: 1.5 }).toThrow(invalid("invalid timeMs"));
    encode(nothing, { wallMs: -1 }).toThrow(invalid("invalid wallMs"));
    encode({ type: "kvDelete", keys: [""] }).toThrow(invalid("0 bytes"));
    encode({ type: "kvDelete", keys: ["é".repeat(513)] }).toThrow(invalid("1026 bytes"));
    encode({ type: "kvDelete", keys: new Array(10_001).fill("a") }).toThrow(invalid("10001"));
  });

  test("encodeCommand rejects instances without a name, with an unknown mode, duplicate, or too many", () => {
    const web = { service: "web", id: "a" };
    encode({ type: "instanceDelete", instances: [{ ...web, id: "" }] }).toThrow(invalid("0 bytes"));
    encode({ type: "instanceDelete", instances: [{ ...web, service: "" }] }).toThrow(invalid("0 bytes"));
    encode({ type: "instanceDelete", instances: [{ ...web, id: "\uD800" }] }).toThrow(invalid("surrogate"));
    encode({ type: "instanceDelete", instances: new Array(10_001).fill(web) }).toThrow(invalid("10001"));
    encode({ type: "instanceMode", changes: [{ ...web, mode: "gone" as "active" }] }).toThrow(
      invalid("mode: got gone"),
    );
    encode({
      type: "serviceStatus",
      changes: [{ ...web, check: "1", definedIndex: 1, status: "fine" as "passing" }],
    }).toThrow(invalid("status: got fine"));
    const twins = definition({ instances: [1, 2].map(() => ({ id: "a", weight: 1, checks: [] })) });
    encode({ type: "instanceSet", services: [twins] }).toThrow(invalid("a duplicate id"));
    for (const name of ["", "\uD800", "a/b"]) {
      encode({ type: "serviceSet", services: [definition({ name, instances: [] })] }).toThrow(
        invalid("services[0].name"),
      );
    }
  });

  test("encodeCommand rejects text that UTF-8 cannot represent", () => {
    encode({ type: "kvSet", pairs: [["a", "\uD800"]] }).toThrow(invalid("surrogate"));
    encode({ type: "kvDelete", keys: ["\uDC00a"] }).toThrow(invalid("surrogate"));
    encode(nothing, { requestId: "\uD800" }).toThrow(invalid("surrogate"));
  });

  test("encodeCommand rejects a value one byte above the limit and accepts the largest value", () => {
    const largest = "x".repeat(LIMITS.valueBytesMax);
    const stamped: StampedCommand = {
      requestId: "r",
      timeMs: 1,
      wallMs: 2,
      command: { type: "kvSet", pairs: [["k".repeat(LIMITS.keyBytesMax), largest]] },
    };
    expect(decodeCommand(encodeCommand(stamped))).toEqual(stamped);
    encode({ type: "kvSet", pairs: [["k", `${largest}x`]] }).toThrow(invalid("1048577 bytes"));
  });

  test("encodeCommand rejects a command larger than an entry", () => {
    const value = "x".repeat(LIMITS.valueBytesMax);
    const pairs = Array.from({ length: 7 }, (_, at) => [`k${at}`, value] as const);
    encode({ type: "kvSet", pairs }).toThrow(expect.objectContaining({ code: "DISTER_ERR_TOO_LARGE" }));
  });
});

const text = (maxLength: number) => fc.string({ unit: "binary", minLength: 1, maxLength });
const name = fc.constantFrom("__proto__", "constructor", "web", "é:1");
const id = fc.constantFrom("h:1", "h:1#2", "__proto__", "[::1]:80", "é");
const texts = fc.dictionary(fc.constantFrom("host", "port", "__proto__", "pass", "1"), fc.string(), {
  noNullPrototype: true,
});
const more = fc.record({ tags: fc.array(fc.string()), meta: texts }, { requiredKeys: [], noNullPrototype: true });
const number = fc.nat();
const checks = fc.array(fc.record({ type: fc.constant("tcp"), pass: fc.string(), rise: number }), { maxLength: 2 });
const node = fc
  .tuple(fc.record({ id, host: fc.string(), port: number, weight: number, checks }), more)
  .map(([fields, also]) => ({ ...fields, ...also }));
const settings = fc.record(
  { lastResort: fc.boolean(), slowStartMs: number, forgetMs: number },
  { requiredKeys: [], noNullPrototype: true },
);
const service = fc
  .tuple(name, settings, fc.uniqueArray(node, { maxLength: 3, selector: (one) => one.id }))
  .map(([its, set, instances]) => ({ name: its, ...set, instances }));
const integer = fc.maxSafeNat();
const command: fc.Arbitrary<Command> = fc.oneof(
  fc.record({ type: fc.constant("kvSet" as const), pairs: fc.array(fc.tuple(text(50), text(200))) }),
  fc.record({ type: fc.constant("kvDelete" as const), keys: fc.array(text(50)) }),
  txn,
  fc.record({ type: fc.constant("leaseEnd" as const), leases: fc.array(integer), isExpiry: fc.boolean() }),
  fc.record({ type: fc.constant("serviceSet" as const), services: fc.array(service) as fc.Arbitrary<ServiceSpec[]> }),
  fc.record({ type: fc.constant("serviceDelete" as const), names: fc.array(name) }),
  fc.record({
    type: fc.constant("serviceStatus" as const),
    changes: fc.array(
      fc.record({
        service: name,
        id: text(300),
        definedIndex: integer,
        check: id,
        status: fc.constantFrom(...CHECK_STATUSES),
        output: fc.string(),
      }),
    ),
  }),
  fc.record({
    type: fc.constant("instanceSet" as const),
    services: fc.array(service) as fc.Arbitrary<ServiceSpec[]>,
  }),
  fc.record({
    type: fc.constant("instanceDelete" as const),
    instances: fc.array(fc.record({ service: name, id: text(300) })),
  }),
  fc.record({
    type: fc.constant("instanceMode" as const),
    changes: fc.array(fc.record({ service: name, id, mode: fc.constantFrom(...INSTANCE_MODES) })),
  }),
);
const time = fc.nat({ max: 2 ** 48 - 1 });
const stampedCommand = fc.record({ requestId: text(64), timeMs: time, wallMs: time, command });

test("commands with any names are equal after encoding and decoding", async () => {
  await fc.assert(
    fc.property(stampedCommand, (stamped) => {
      expect(decodeCommand(encodeCommand(stamped))).toEqual(stamped);
    }),
    { numRuns: sampleSize(500) },
  );
});

test("decodable bytes encode to the same bytes, and all others are rejected with the code of an invalid command", async () => {
  await fc.assert(
    fc.property(stampedCommand, fc.nat(), fc.nat(255), (stamped, place, byte) => {
      const bytes = Buffer.from(encodeCommand(stamped));
      bytes[place % bytes.length] = byte;
      let decoded: StampedCommand;
      try {
        decoded = decodeCommand(bytes);
      } catch (error) {
        expect(error).toMatchObject({ code: "DISTER_ERR_COMMAND" });
        return;
      }
      expect(Buffer.from(encodeCommand(decoded)).equals(bytes)).toBe(true);
    }),
    { numRuns: sampleSize(1_000) },
  );
});
