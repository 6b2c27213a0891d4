// Walks every type of problem over `dister status`, the console, the metrics, and the alerts.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { problemText } from "@dister/model/text";
import type { NodeProblem } from "@dister/types";
import { type Finding, NODE_PROBLEMS, type ProblemType } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { run } from "../../../../apps/cli/src/index.ts";
import { Capture } from "../../../../apps/cli/test/capture.ts";
import { createNode, type RunningNode } from "../../../../apps/daemon/src/index.ts";
import { ProblemCollector } from "../../../../packages/server/src/features/problems/problem-collector.ts";
import { problemsOf } from "../../../../packages/server/src/features/problems/problem-list.ts";
import { hasBrowser, open, page } from "../console/console-tab.ts";
import { EXAMPLES, isInstalled, outcomeOf } from "../programs.ts";

const TYPES = Object.keys(NODE_PROBLEMS) as ProblemType[];
const texts = { title: "It is wrong", advice: "Mend it." };
const FINDINGS: readonly (readonly [string, Finding])[] = [
  ...TYPES.map((type) => [type, { type, node: "vm7", ...texts }] as const),
  [
    "machineAway with a service that is down",
    { type: "machineAway", count: 9, effects: [{ type: "serviceDown", service: "web" }], ...texts },
  ],
];
const ALERT_SEVERITIES = { critical: "page", warning: "ticket" };

let directory: string;
let node: RunningNode;
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "dister-surfaces-"));
  node = await createNode({ SavePath: join(directory, "data"), Ports: { raft: 0, repl: 0, api: 0 } });
});
afterAll(async () => {
  await node.stop();
  rmSync(directory, { recursive: true });
});

/** Makes the node find this problem and no other. */
function plant(finding: Finding): NodeProblem {
  const problems = problemsOf([finding]);
  const spy = vi.spyOn(ProblemCollector.prototype, "list").mockResolvedValue(problems);
  onTestFinished(() => spy.mockRestore());
  return problems[0]!;
}

describe.each(FINDINGS)("the problem %s", (_name, finding) => {
  it("has its severity and its words in `dister status`, and sets the exit code", async () => {
    const problem = plant(finding);
    const io = new Capture({ DISTER_URL: node.url });
    expect(await run(["status"], io)).toBe(problem.severity === "info" ? 0 : 13);
    expect(io.out).toContain(`\n${problem.severity.padEnd(8)} ${problem.title}. ${problemText(problem)}\n`);
  });

  it.runIf(hasBrowser)("has the same severity and words in the console", async () => {
    const problem = plant(finding);
    await open(node.url, "#/");
    const lines = () => page.locator(".problems li").allTextContents();
    await expect.poll(lines).toEqual([problem.severity + problem.title + problemText(problem)]);
  });

  it.runIf(isInstalled("promtool"))(
    "is in the metrics with its effects, and raises the alerts of their severity",
    async () => {
      const problem = plant(finding);
      const series = (await (await fetch(`${node.url}/metrics`)).text()).match(/^dister_problems\{.*/gm)!;
      const all: Partial<NodeProblem>[] = [problem, ...(problem.effects ?? [])];
      expect(series).toEqual(
        all.map(({ type, severity, node = "", service = "", count = 1 }) => {
          return `dister_problems{type="${type}",severity="${severity}",node="${node}",service="${service}"} ${count}`;
        }),
      );
      const alerts = all.flatMap(({ type, severity = "info" }) =>
        severity === "info" ? [] : { labels: `{type="${type}",severity="${ALERT_SEVERITIES[severity]}"}`, value: 1 },
      );
      const scenario = {
        interval: "15s",
        input_series: series.map((line) => ({ series: line.split(" ")[0], values: `${line.split(" ")[1]}x10` })),
        promql_expr_test: [
          { expr: 'count by (type, severity) (ALERTS{alertstate="firing"})', eval_time: "2m", exp_samples: alerts },
        ],
      };
      const file = join(directory, "alerts.test.json");
      const rules = join(EXAMPLES, "operations/prometheus-alerts.yml");
      writeFileSync(file, JSON.stringify({ rule_files: [rules], evaluation_interval: "15s", tests: [scenario] }));
      expect(await outcomeOf("promtool", ["test", "rules", file])).toEqual({
        code: 0,
        output: expect.stringContaining("SUCCESS"),
      });
    },
  );
});
