// Types the guide for sites on machines with a real systemd. The site `a` has two servers, and `b` has a server and a client node.
// The service `web` runs on a2 and b2, and the commands run on b1.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { blocksOf } from "./page-blocks.ts";
import { canBootMachines, installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

const GUIDE = "docs/guides/sites.md";
const PROGRAM = `node -e 'require("node:http").createServer((_, response) => response.end()).listen(8080)'`;

type Machines = [a1: SystemdMachine, a2: SystemdMachine, b1: SystemdMachine, b2: SystemdMachine];

async function bootSites(): Promise<Machines> {
  const work = mkdtempSync(join(tmpdir(), "dister-sites-"));
  const network = new Network(work);
  onTestFinished(async () => {
    await network.close();
    rmSync(work, { recursive: true });
  });
  const machines = (await network.boot(["a1", "a2", "b1", "b2"], await installPackages(work))) as Machines;
  const [a1, a2, b1, b2] = machines;
  const [init, joinInB] = blocksOf(GUIDE, "Give each machine its zone").flat() as [string, string];
  const tokens = (await a1.sh(init)).match(/dister_join_\S+/g)!;
  await a1.sh("dister role set node service:read 'service:write web'");
  const commands = [joinInB.replace("zone=b", "zone=a"), joinInB, joinInB];
  for (const [at, machine] of [a2, b1, b2].entries()) await machine.sh(commands[at]!.replace(/\S+$/, tokens[at]!));
  return machines;
}

async function changeSettings(
  machine: SystemdMachine,
  change: (settings: { Agent?: object }) => object,
): Promise<void> {
  const settings = JSON.parse(await machine.sh("cat /etc/dister/dister.json"));
  machine.write("/etc/dister/dister.json", JSON.stringify({ ...settings, ...change(settings) }));
  await machine.sh("systemctl restart disterd");
}

async function startWeb(machine: SystemdMachine): Promise<void> {
  await machine.sh(`systemd-run --unit web /usr/local/bin/${PROGRAM}`);
  const check = { http: "http://localhost:8080/", interval: "2s" };
  machine.write("/etc/dister/services/web.json", JSON.stringify({ service: { name: "web", port: 8080, check } }));
  await changeSettings(machine, ({ Agent }) => ({ Agent: { ...Agent, directory: "/etc/dister/services" } }));
}

test.skipIf(!canBootMachines())(
  "the guide for sites keeps callers in their zone, drains it, and loses the other",
  async () => {
    const [a1, a2, b1, b2] = await bootSites();
    const answers = async (): Promise<string[]> => {
      const { stdout } = await b1.attempt("for i in 1 2 3 4; do dister service balance web; done");
      return [...new Set(stdout.match(/10\.41\.0\.\d+/g))].sort();
    };
    for (const machine of [a2, b2]) await startWeb(machine);
    await expect.poll(answers).toEqual([a2.address, b2.address]);
    await expect.poll(async () => (await b1.attempt("dister status")).stdout).toMatch(/zone \W?a\b.* voters/);

    const preferring = JSON.parse(blocksOf(GUIDE, "Keep callers in their zone", "json").flat().join("\n"));
    await changeSettings(b1, () => preferring);
    await expect.poll(answers).toEqual([b2.address]);
    expect(await b1.sh(blocksOf(GUIDE, "Keep callers in their zone").flat().join("\n"))).toMatch(/zone "?b\b/);

    const [drain, resume] = blocksOf(GUIDE, "Drain a zone").flat() as [string, string];
    await b1.sh(drain);
    expect(await answers()).toEqual([a2.address]);
    expect(await b1.attempt(drain.replace("zone b", "zone a"))).toMatchObject({
      stderr: expect.stringContaining("web"),
    });
    await b1.sh(resume);
    await expect.poll(answers).toEqual([b2.address]);

    await changeSettings(b1, () => ({ PreferZone: false }));
    await expect.poll(answers).toEqual([a2.address, b2.address]);
    await b1.sh("dister kv put greeting hello");
    await Promise.all([a1.destroy(), a2.destroy()]);
    await expect.poll(answers).toEqual([b2.address]);
    const status = await b1.attempt(blocksOf(GUIDE, "When a site is lost").flat().join("\n"));
    expect(status.stdout).toContain(a2.address);

    const recovery = blocksOf(GUIDE, "When to use `recover`").flat().join("\n");
    await b1.sh(recovery.replace("dister recover", "dister recover --yes"));
    expect(await b1.sh("dister kv get greeting")).toBe("hello");
    await b2.sh("systemctl stop web");
    await expect.poll(() => b1.sh("dister service get web --table")).toMatch(new RegExp(`${b2.address}.*critical`));
    await b2.sh(`systemd-run --unit web /usr/local/bin/${PROGRAM}`);
    await expect.poll(() => b1.sh("dister service get web --table")).toMatch(new RegExp(`${b2.address}.*passing`));
    await expect.poll(answers).toEqual([b2.address]);
  },
);
