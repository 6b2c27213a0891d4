import packet, { type Answer, type Question } from "dns-packet";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { soaOf } from "./records.ts";
import { ReplyBytes } from "./reply-bytes.ts";

const name = fc.constantFrom(".", "consul", "web.service.consul", "WEB.service.consul", `${"x".repeat(63)}.dister`);
const ttl = fc.nat(100);
const record = fc.oneof(
  fc.record({ name, ttl, type: fc.constant("A"), data: fc.ipV4() }),
  fc.record({ name, ttl, type: fc.constant("AAAA"), data: fc.constantFrom("::1", "2001:db8:0:0:0:0:0:1") }),
  fc.record({ name, ttl, type: fc.constantFrom("CNAME", "NS", "PTR"), data: name }),
  fc.record({ name, ttl, type: fc.constant("SRV"), data: fc.record({ port: fc.nat(65_535), target: name }) }),
  fc.record({ name, type: fc.constant("TXT"), data: fc.array(fc.string().map((text) => Buffer.from(text))) }),
  fc.constant({ name: ".", type: "OPT", udpPayloadSize: 1_024, options: [{ code: 15, data: Buffer.of(0, 3) }] }),
  fc.constant(soaOf("consul", 7)),
) as fc.Arbitrary<Answer>;
const question = fc.option(fc.record({ name, type: fc.constantFrom("A", "SRV") }), { nil: undefined });
const section = fc.array(record, { maxLength: 5 });

test("a reply has the bytes that dns-packet gives it", async () => {
  const sections = fc.tuple(section, section, section);
  await fc.assert(
    fc.property(question, sections, (asked: Question | undefined, records) => {
      const [answers, authorities, additionals] = records;
      const head = { id: 7, flags: packet.AUTHORITATIVE_ANSWER };
      const questions = asked === undefined ? [] : [asked];
      const expected = packet.encode({ ...head, type: "response", questions, answers, authorities, additionals });
      expect(new ReplyBytes(asked).encode(head, records).toString("hex")).toBe(expected.toString("hex"));
    }),
    { seed: 1, numRuns: 300 },
  );
});
