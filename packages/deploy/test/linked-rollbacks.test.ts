// Where a rollback runs if the working directory is a link. The links and the launcher are real.

import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { SystemLauncher } from "@dister/supervisor";
import { expect, onTestFinished, test } from "vitest";
import { specOf } from "../src/instance.ts";
import { SETTINGS, version } from "./written-shop.ts";

const REFUSED = /leads to the code that is rolled back/;

interface Row {
  readonly name: string;
  /** The directory in which each version has run on the instance, by the number of the version. */
  readonly ran: Record<number, string>;
  readonly cwd?: string;
  readonly linkTarget?: string;
  readonly runId?: string;
  readonly outcome: RegExp;
}

test.for<Row>([
  { name: "returns to its directory", ran: { 2: "old", 3: "new" }, outcome: /^old$/ },
  { name: "returns to its directory with other variables", ran: { 2: "old", 3: "new" }, runId: "x", outcome: /^old$/ },
  { name: "is refused by an instance that has joined later", ran: { 3: "new" }, outcome: REFUSED },
  { name: "is refused if its directory is gone", ran: { 2: "gone", 3: "new" }, outcome: REFUSED },
  { name: "follows a link that was pointed back", ran: { 3: "new" }, linkTarget: "old", outcome: /^old$/ },
  { name: "follows a link that has not moved since #1", ran: { 1: "new", 3: "new" }, outcome: /^new$/ },
  { name: "stays in a directory without a link", ran: { 3: "new" }, cwd: "new", outcome: /^new$/ },
])("a rollback from #3 to #2 $name", async ({ ran, cwd = "live", linkTarget = "new", runId, outcome }) => {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), "dister-link-")));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const name of ["old", "new"]) mkdirSync(join(directory, name));
  symlinkSync(linkTarget, join(directory, "live"));
  const settings = { ...SETTINGS, cwd };
  const worked = Object.entries(ran).map(([number, name]) => ({
    version: version(Number(number), { settings }),
    cwd,
    directory: join(directory, name),
  }));
  const rollback = version(2, { settings, kind: "rollback", number: 4, restores: 2, ...(runId && { runId }) });
  const spec = specOf(rollback, { type: "web", overrides: {} }, worked);
  const launcher = new SystemLauncher({ env: {}, directory, owner: "web" }, () => {});
  const failure = await launcher.fetch(spec, new AbortController().signal);
  expect(failure?.reason ?? basename(spec.directory ?? launcher.resolveDirectory(spec))).toMatch(outcome);
});
