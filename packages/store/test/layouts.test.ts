import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { COMMANDS, STAMPED_COMMAND } from "../src/commands.ts";
import { STATE_HEAD } from "../src/core/state-head.ts";
import { ATTRIBUTES } from "../src/keys/key-attributes.ts";
import { HEADER } from "../src/snapshot/records.ts";
import { STATE_VERSION } from "../src/state-version.ts";
import { TABLES } from "../src/tables.ts";

const fileOf = (stateVersion: number): string => join(import.meta.dirname, "layouts", `${stateVersion}.txt`);
const OLDEST_VERSION = Math.min(
  STATE_VERSION,
  ...readdirSync(join(import.meta.dirname, "layouts")).map(Number.parseFloat),
);

const LINES = [
  "# Written by `pnpm fixtures:update`. After a release, a change needs the next STATE_VERSION: see CONTRIBUTING.md.",
  `entry: ${STAMPED_COMMAND.layout.replace(/union\(.*\)/, "one of the commands")}`,
  ...Object.entries(COMMANDS).map(([type, { tag, codec }]) => `command ${type}, tag ${tag}: ${codec.layout}`),
  ...TABLES.map(
    ({ name, tag, sqlTables, codec }) => `table ${name}, tag ${tag}, in ${sqlTables.join()}: ${codec.layout}`,
  ),
  `attributes in a block of keys: ${ATTRIBUTES.layout}`,
  `head of the database: ${STATE_HEAD.layout}`,
  `header of a snapshot: ${HEADER.layout}`,
];

test("commands and rows have the layouts and limits of the state version", async () => {
  await expect(`${LINES.join("\n")}\n`).toMatchFileSnapshot(fileOf(STATE_VERSION));
});

test.each(Object.entries(COMMANDS))(
  "the command %s is not proposed at a version with another layout",
  (type, command) => {
    const { tag, codec, since = OLDEST_VERSION } = command;
    // A function decides for each value; the command has changed, but some of its values have not.
    if (typeof since === "function") return;
    expect(since).toBeLessThanOrEqual(STATE_VERSION);
    for (let version = since; version < STATE_VERSION; version++) {
      expect(readFileSync(fileOf(version), "utf8")).toContain(`command ${type}, tag ${tag}: ${codec.layout}\n`);
    }
  },
);
