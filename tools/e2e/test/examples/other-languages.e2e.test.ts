import { readFileSync } from "node:fs";
import { join } from "node:path";
import { startTestNode } from "@dister/daemon/testing";
import { expect, it } from "vitest";
import { EXAMPLES, isInstalled, outcomeOf } from "../programs.ts";

const GUIDE = readFileSync(join(EXAMPLES, "../docs/guides/any-language.md"), "utf8");

it.skipIf(!isInstalled("curl") || !isInstalled("jq"))("the commands of the guide succeed in order", async () => {
  await using node = await startTestNode();
  const commands = [...GUIDE.matchAll(/^(?:\w+=\S*)?curl (?:.*\\\n)*.*/gm)].map(([command]) =>
    // A watch never ends by itself.
    command.includes("/watch") ? `head -n 1 <(${command} 2>&-)` : command,
  );
  const start = `set -eo pipefail; API=${node.url}/api/v1; curl() { command curl -s --fail-with-body -w '\\n' "$@"; }`;
  const { code, output } = await outcomeOf("bash", ["-c", [start, ...commands].join("\n")]);
  expect(code, output).toBe(0);
  expect(output).toMatch(/^blue$/m);
  expect(output).toMatch(/^data: .*"value":"blue"/m);
  const { client } = node;
  expect(await client.kv.get("backup/state")).toBe("done");
  expect([await client.services.get("shop"), await client.locks(), await client.leases()]).toEqual([undefined, [], []]);
});
