import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { ROUTES } from "../../../packages/types/src/base/routes.ts";

const read = (name: string) => readFileSync(new URL(`../../../docs/reference/${name}`, import.meta.url), "utf8");
const ROWS = [...read("safe-calls.md").matchAll(/^\| `(\w+) (\/\S+)` \|([^|]*)\|([^|]*)\|/gm)];
const REQUEST_ID = { command: "yes", renewal: "not needed", once: "no" };

test("the reference says of every write whether it has a request id", () => {
  const writes = Object.values(ROUTES).flatMap(({ route, effect }) =>
    effect === "read" ? [] : [[route, REQUEST_ID[effect]]],
  );
  expect(ROWS.map(([, method, path, id]) => [`${method} /api/v1${path}`, id!.trim()])).toEqual(writes);
});

test("the table of writes names only commands that exist", () => {
  const commands = ROWS.flatMap((row) => row[4]!.match(/(?<=`)\w[\w ]*(?=`)/g) ?? []);
  const reference = read("cli.md") + read("../deploys/cli.md");
  expect(commands.filter((command) => !reference.includes(`### \`dister ${command}\``))).toEqual([]);
});
