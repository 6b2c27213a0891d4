import { readFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { expect, it } from "vitest";
import { EXAMPLES, isInstalled, outcomeOf } from "../programs.ts";

const GUIDE = readFileSync(join(EXAMPLES, "../docs/guides/any-language.md"), "utf8");
const WORKER = join(EXAMPLES, "python/worker.py");
const PATIENT = { timeout: 30_000 };

it("the guide shows the program in Python as it is", () => {
  expect(GUIDE).toContain(readFileSync(WORKER, "utf8"));
});

it.skipIf(!isInstalled("curl"))("each curl command of the guide succeeds", async () => {
  await using node = await startTestNode();
  const outputs: string[] = [];
  for (const [command] of GUIDE.matchAll(/^curl (?:.*\\\n)*.*/gm)) {
    // A watch never ends by itself.
    const script = command.includes("/watch") ? `head -n 1 <(${command} -s 2>&-)` : `${command} -s --fail-with-body`;
    const { code, output } = await outcomeOf("bash", ["-c", `API=${node.url}/api/v1; exec 2>&-; ${script}`]);
    expect(code, `${command}: ${output}`).toBe(0);
    outputs.push(output);
  }
  expect(outputs).toContain("blue");
  expect(outputs).toContainEqual(expect.stringMatching(/^data: .*"value":"blue"/));
});

it.skipIf(!isInstalled("python3"))("two workers in Python both stay registered, and wait for the lock", async () => {
  await using node = await startTestNode();
  await using client = connect({ urls: node.url });
  const workers = ["ann", "bob"].map((name) => outcomeOf("env", [`DISTER_URL=${node.url}`, "python3", WORKER, name]));
  const states = async () => (await client.services.get("painter"))?.instances.map(({ state }) => state);
  await expect.poll(states, PATIENT).toEqual(["passing", "passing"]);

  const wall = async () => (await client.kv.page("wall/")).items.map(({ key, value }) => `${key}=${String(value)}`);
  await client.withLock("wall", async () => {
    await client.kv.set("color", "red");
    await expect.poll(() => client.locks(), PATIENT).toMatchObject([{ name: "wall", waiting: 2 }]);
    expect(await wall()).toEqual([]);
  });
  await expect.poll(wall, PATIENT).toEqual(["wall/ann=red", "wall/bob=red"]);

  await client.kv.set("color", "none");
  for (const outcome of await Promise.all(workers))
    expect(outcome).toEqual({ code: 0, output: expect.stringMatching(/^found (ann|bob)\npainted red\n$/) });
  expect(await states()).toBeUndefined();
  expect(await client.locks()).toEqual([]);
});

it.skipIf(!isInstalled("go"))("the program in Go holds a lock and follows a key", async () => {
  await using node = await startTestNode();
  const outcome = await outcomeOf("go", ["run", join(EXAMPLES, "go/follow_and_lock.go"), node.url]);
  expect(outcome).toEqual({ code: 0, output: "color is blue\ncolor is red\n" });
});
