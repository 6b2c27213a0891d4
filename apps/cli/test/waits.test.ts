// Every wait shows the output of the fetch, and the last result of the check.

import type { RolloutProgress } from "@dister/deploy";
import { type Application, activityOf, type RunningInstance } from "@dister/deploy/internal/browser";
import { describe, expect, test } from "vitest";
import { RolloutDisplay } from "../src/deploy/changes/display.ts";
import { activityReporter } from "../src/deploy/units/install-wait.ts";
import { Capture } from "./capture.ts";

type Wait = (io: Capture) => (...instances: RunningInstance[]) => void;

const WAITS: Record<string, Wait> = {
  "a rollout"(io) {
    const display = new RolloutDisplay(io, io.stdout);
    const rollout = { runId: "new", status: "running", stages: [] };
    return (...instances) => display.show({ rollout, instances } as unknown as RolloutProgress);
  },
  "a stored decision"(io) {
    const display = new RolloutDisplay(io, io.stdout);
    return (...instances) => {
      const waiting = instances.map(({ name, report }) => ({ name, readyCount: 0, count: 1, ...activityOf(report!) }));
      display.showFollowing({ followed: [], waiting, behind: [] });
    };
  },
  "an installation"(io) {
    const onLook = activityReporter("vm1", (line) => io.stdout.write(`${line}\n`));
    return (...instances) => onLook({ instances } as unknown as Application);
  },
};
const STARTING = [{ state: "starting", release: "v2", output: "status 503" }];

function instance(name: string, fields: object): RunningInstance {
  return { id: "vm1", name, report: { trial: { id: "new" }, processes: [], ...fields } } as unknown as RunningInstance;
}

function fetching(name: string, output: string[], fields: object = {}): RunningInstance {
  return instance(name, { fetch: { pid: 1, isRunning: true, output, lineCount: output.length, ...fields } });
}

describe.for(Object.entries(WAITS))("the wait for %s", ([, wait]) => {
  test("prints each line of one fetch once, and then follows a fetch that still runs", () => {
    const io = new Capture();
    const look = wait(io);
    const ended = fetching("a", ["two", "three"], { lineCount: 3, isRunning: false });
    look(fetching("a", ["one", "two"]), fetching("b", ["one"]));
    look(ended, fetching("b", ["one"]));
    look(ended, fetching("b", ["\u001b[31mslow"], { lineCount: 3 }));
    expect(io.out.match(/(?<=fetch on ).*/g)).toEqual([
      "a | one",
      "a | two",
      "a | three",
      "b | (2 lines more in dister logs)",
      "b | slow",
    ]);
  });

  test("prints the result of a check once", () => {
    const io = new Capture();
    const look = wait(io);
    const instances = ["a", "b"].map((name) => instance(name, { processes: STARTING }));
    look(...instances);
    look(...instances);
    expect(io.out.match(/.*503/g)).toEqual(["a: v2 is starting; last check: status 503"]);
  });

  test("prints no trouble of an earlier release during a fetch", () => {
    const io = new Capture();
    wait(io)(instance("a", { isFetching: true, processes: STARTING, hint: { text: "status 503", output: [] } }));
    expect(io.out + io.err).not.toContain("503");
  });
});
