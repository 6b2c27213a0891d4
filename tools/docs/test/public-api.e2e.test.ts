// Compares the built packages with their reports in ./api-reports. `pnpm api:update` writes the reports again.

import { readdirSync } from "node:fs";
import { basename, dirname } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { PublicApi } from "../src/public-api.ts";

const api = new PublicApi();

describe.each(api.entries)("$specifier", (entry) => {
  let report: string;
  beforeAll(() => {
    report = api.report(entry);
  });

  it("matches the report that `pnpm api:update` has written", async () => {
    await expect(report).toMatchFileSnapshot(entry.reportFile);
  });

  it("names only public types of our other packages", () => {
    expect(api.internalImports(report)).toEqual([]);
  });

  it("has a doc comment for each export, method, and option", () => {
    expect(api.undocumented(entry)).toEqual([]);
  });
});

// Vitest writes a missing report instead of failing, but only after this test. So the first run with a new entry fails here.
it("each public entry has a report, and there are no other reports", () => {
  const files = api.entries.map(({ reportFile }) => reportFile);
  expect(readdirSync(dirname(files[0]!)).sort()).toEqual(files.map((file) => basename(file)).sort());
});
