import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { DIFFERENCES } from "./consul-comparison/differences.ts";
import { CONSUL_VERSION } from "./real-consul.ts";

const PAGE = join(import.meta.dirname, "../../../docs/reference/consul.md");
const TABLE = /^\| subject \| Consul .*\n(?:\|.*\n)*/m;

test("the reference has the differences from Consul that the comparison accepts", async () => {
  const rows = [
    ["subject", `Consul ${CONSUL_VERSION}`, "dister", "reason"],
    ["---", "---", "---", "---"],
    ...DIFFERENCES.map(({ subject, consul, dister, reason }) => [subject, consul, dister, reason]),
  ];
  const table = rows.map((cells) => `| ${cells.join(" | ")} |\n`).join("");
  const page = readFileSync(PAGE, "utf8");
  expect(page).toMatch(TABLE);
  await expect(page.replace(TABLE, () => table)).toMatchFileSnapshot(PAGE);
});
