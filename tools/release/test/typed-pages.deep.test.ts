// Types the pages that start with `npm start`. Where a page sleeps before it looks, the test looks until it sees the result.

import { existsSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { until } from "@dister/testing/internal";
import { describe, expect, test } from "vitest";
import { isInstalled } from "../../e2e/test/programs.ts";
import { ROOT } from "../src/staged.ts";
import { blocksOf } from "./page-blocks.ts";
import { canOpenTerminals, Terminal } from "./terminal.ts";

const TUTORIAL = "docs/guides/tutorial.md";
const TOOLS = "docs/guides/consul-tools.md";
const TRAEFIK = process.env["TRAEFIK_PROGRAM"];
const HAS_TRAEFIK = TRAEFIK !== undefined || isInstalled("traefik");
const HAS_PATRONI = ["patroni", "dig"].every((name) => isInstalled(name)) && existsSync("/usr/lib/postgresql/15");

/** Returns a terminal beside a cluster, as after `npm start -- --consul`. */
async function afterStart(): Promise<Terminal> {
  const terminal = new Terminal();
  for (const name of ["apps", "examples"]) symlinkSync(join(ROOT, name), join(terminal.directory, name));
  // clone.deep.test.ts covers `npm run install:global`, which would change this machine.
  await terminal.type('alias dister="node apps/cli/bin/dister.js"');
  await terminal.type("dister up --consul > start.log 2>&1 &");
  await until(() => killCommandOf(terminal));
  return terminal;
}

/** Returns the command that `npm start` has printed to kill the leader. */
async function killCommandOf(terminal: Terminal): Promise<string | undefined> {
  return /kill -9 \d+/.exec(await terminal.type("cat start.log"))?.[0];
}

/** Counts how often each web server has answered, in the output of `uniq -c`. */
function sharesOf(output: string): Record<string, number> {
  return Object.fromEntries([...output.matchAll(/(\d+) (web\d)/g)].map(([, count, name]) => [name, Number(count)]));
}

describe.skipIf(!canOpenTerminals())("after npm start", () => {
  test("the tutorial writes a key, loses a server, drains the other, and kills the leader", async () => {
    await using terminal = await afterStart();
    const poll = (line: string) => expect.poll(() => terminal.type(line));
    const section = (heading: string) => blocksOf(TUTORIAL, heading).flat();
    expect(await terminal.type("dister status")).toContain("leader");
    expect(await terminal.type(...section("Write a key"))).toContain("hello");

    await terminal.type(...section("Register a service"));
    await poll("dister service get web --table | grep -c passing").toBe("2");
    const [kill, watch, explain, checks, restart] = section("Stop a web server");
    await terminal.type(kill!, `${watch} > watch.log &`);
    await poll("cat watch.log").toMatch(/8001.*critical|critical.*8001/);
    await poll(explain!).toContain("8002");
    expect(await terminal.type(checks!)).toMatch(/refused/i);
    await terminal.type(restart!);
    await poll("dister service get web --table | grep -c passing").toBe("2");

    const [drain, balance, undrain] = section("Take an instance out of service");
    await terminal.type(drain!);
    expect(await terminal.type(`for i in 1 2 3 4 5 6; do ${balance}; done`)).toMatch(/^(?!.*8002).*8001/s);
    await terminal.type(undrain!);
    await poll(balance!).toContain("8002");

    const [get, status] = section("Kill the leader");
    expect(await terminal.type((await killCommandOf(terminal))!, get!)).toContain("hello");
    await poll(status!).toMatch(/^previous .*3 of 3 voters working(?!.*^(critical|warning))/ms);
  });

  test.skipIf(!isInstalled("haproxy"))("HAProxy follows the weights, and drops a dead server", async () => {
    await using terminal = await afterStart();
    const [register, start, stop] = blocksOf(TOOLS, "HAProxy");
    await terminal.type(...register!, ...start!);
    const sharesAfter = async (line: string) => sharesOf(await terminal.type(line));
    const nearly = (count: number) => expect.closeTo(count, -1);
    await expect.poll(() => sharesAfter(start!.at(-1)!)).toEqual({ web1: nearly(100), web2: nearly(200) });
    await terminal.type(stop![0]!);
    await expect.poll(() => sharesAfter(stop!.at(-1)!)).toEqual({ web2: 30 });
  });

  test.skipIf(!HAS_TRAEFIK)("Traefik builds a route from the tags, and uses both servers", async () => {
    await using terminal = await afterStart();
    const [register, start] = blocksOf(TOOLS, "Traefik");
    if (TRAEFIK !== undefined) await terminal.type(`alias traefik='${TRAEFIK}'`);
    await terminal.type(...register!, ...start!);
    await expect.poll(() => terminal.type(start!.at(-1)!)).toMatch(/^(web1\nweb2\n?){2}$|^(web2\nweb1\n?){2}$/);
  });

  test.skipIf(!HAS_PATRONI)("Patroni outlasts dister's leader, and loses no row with its primary", async () => {
    await using terminal = await afterStart();
    const [start, write, failOver] = blocksOf(TOOLS, "Patroni");
    await terminal.type("alias patroni='setpriv --reuid=nobody --regid=nogroup --clear-groups patroni'");
    await terminal.type(...start!, ...write!);
    const ackedCount = async () => Number(await terminal.type("wc -l < acked"));
    await until(async () => (await ackedCount()) > 0);
    await terminal.type((await killCommandOf(terminal))!);
    // These writes take longer than a round of Patroni, which lasts 10 s.
    const enough = (await ackedCount()) + 150;
    await until(async () => (await ackedCount()) > enough);
    expect(await terminal.type("cat errors")).toBe("");

    expect(await terminal.type(...failOver!)).toMatch(/^acknowledged: \d{3,}, lost: 0$/m);
    const port = await terminal.type("psql -Atc 'show port'");
    await expect.poll(() => terminal.type(failOver!.at(-1)!)).toMatch(new RegExp(`^\\d+ \\d+ ${port} \\S+$`));
  });
});
