import { SeededRng } from "@dister/testing";
import { NO_LOGGER } from "@dister/types";
import { ROUTES } from "@dister/types/internal";
import { expect, onTestFinished, test } from "vitest";
import { buildProgram } from "../../../../apps/cli/src/program.ts";
import { commandsOf, noSession } from "../../../../apps/cli/test/no-session.ts";
import { ConsulApi, type Daemon } from "../../../../packages/consul/src/index.ts";
import { Agent } from "../../../../packages/consul/test/agent.ts";
import { EXCLUDED_COMMANDS } from "./command-samples.ts";
import { EXCLUDED_ROUTES } from "./consul-samples.ts";
import { type Interface, isEmpty, LINES } from "./lines.ts";
import { EXCLUDED_OPERATIONS } from "./operation-samples.ts";
import { excessOf, type Result, summary } from "./report.ts";
import { type Exclusions, nameIn } from "./sample.ts";

/** Returns the names that an interface times or excludes. A name that is both appears twice. */
function coveredBy(name: Interface, exclusions: Exclusions): string[] {
  const timed = LINES.filter(({ through }) => through === name).map(({ title }) =>
    nameIn(title.slice(name.length + 1)),
  );
  return [...new Set(timed), ...Object.values(exclusions).flat()].sort();
}

test("each operation is timed through HTTP and the library, or excluded with a reason", () => {
  const operations = Object.keys(ROUTES).sort();
  expect(coveredBy("http", EXCLUDED_OPERATIONS)).toEqual(operations);
  expect(coveredBy("library", { ...EXCLUDED_OPERATIONS, "needs HTTP": ["cluster.snapshot"] })).toEqual(operations);
});

test("each route of the Consul API is timed, or excluded with a reason", async () => {
  const { backend, clock } = await Agent.open();
  const api = new ConsulApi({ backend, clock, rng: new SeededRng(1), logger: NO_LOGGER, daemon: {} as Daemon });
  onTestFinished(() => api.stop());
  expect(coveredBy("consul", EXCLUDED_ROUTES)).toEqual(api.routes.sort());
});

test("each command is timed, or excluded with a reason", () => {
  const excluded = Object.values(EXCLUDED_COMMANDS).flat();
  const commands = commandsOf(buildProgram(noSession, () => {})).map(
    ([name]) => excluded.find((group) => name.startsWith(`${group} `)) ?? name,
  );
  expect(coveredBy("command", EXCLUDED_COMMANDS)).toEqual([...new Set(commands)].sort());
});

test("a call that has found nothing to do does not count", () => {
  const empty = [false, [], { items: [] }, { events: [] }, { changed: 0 }, { succeeded: false }];
  const full = [true, null, "", [1], { items: [1] }, { events: [1] }, { changed: 1 }, { succeeded: true }];
  expect([...empty, ...full].filter(isEmpty)).toEqual(empty);
});

test("a list may grow tenfold, and a single read may not", () => {
  const list: Result = { through: "http", title: "list", grows: true, times: [5, 50] };
  const get: Result = { through: "http", title: "get", grows: false, times: [1, 3] };
  expect([list, get].map(excessOf)).toEqual([1, 3]);
  const firstWords = summary([get, list], false).match(/^\w+/gm);
  expect(firstWords).toEqual(["The", "list", "get", "The", "get", "list"]);
});
