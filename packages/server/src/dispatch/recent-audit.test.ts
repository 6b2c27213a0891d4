import { expect, test } from "vitest";
import { RecentAudit } from "./recent-audit.ts";

test("refusals do not displace other audit records", () => {
  const audit = new RecentAudit();
  for (let n = 0; n < 2_000; n++) {
    audit.add({ wallMs: 0, token: null, address: "", call: `${n}`, names: [], outcome: "ok", isRefused: n > 0 });
  }
  const calls = audit.newestFirst().map(({ call }) => call);
  expect([calls.length, calls[0], ...calls.slice(-2)]).toEqual([501, "1999", "1500", "0"]);
});

test.each([true, false])("many busy tokens do not displace the record of a quiet token (refusals: %s)", (isRefused) => {
  const audit = new RecentAudit();
  const record = { wallMs: 0, token: null, address: "", names: [], outcome: "ok", isRefused } as const;
  audit.add({ ...record, tokenName: "quiet", call: "kept" });
  for (let n = 0; n < 6_000; n++) audit.add({ ...record, tokenName: `busy${n % 10}`, call: `${n}` });
  const calls = audit.newestFirst().map(({ call }) => call);
  expect([calls.length, calls[0], calls.at(-1)]).toEqual([2_000, "5999", "kept"]);
});
