// Three machines with a real systemd are set up with the package of the last release, and are then upgraded as the guide says.

import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { hasCommitOf, RELEASES } from "../../../apps/daemon/test/upgrade/releases.ts";
import { run } from "../src/run.ts";
import { ROOT } from "../src/staged.ts";
import { canBootMachines, installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

const LAST = "0.3.0";
const PACKAGE = "lib/node_modules/dister";
/** It leaves unknown paths unanswered, which the default check of 0.3.0 has allowed. */
const SERVER = `require("node:http").createServer(({ url }, reply) => {
  if (url === "/") reply.end(process.env.RELEASE + " " + process.env.COLOR);
}).listen(process.env.PORT);`;
const COMMON = "service: shop\ncwd: /srv/shop/$RELEASE\nfetch: cp /opt/server.js .\nsoak: 6s";
const OLD_FILE = `${COMMON}\nprobation: warn\nreply-timeout: 20s\nprocesses:\n  web: { command: node server.js, exclusive: true }`;
const NEW_FILE = `${COMMON}\nstrategy: recreate\nprocesses:\n  web: { command: node server.js, check: / }`;

async function lastTarball(work: string): Promise<string> {
  const clone = join(work, "clone");
  await run("git", ["clone", "--no-checkout", ROOT, clone], work);
  await run("git", ["checkout", RELEASES[LAST]], clone);
  await run("npm", ["run", "tarballs"], clone);
  return join(clone, `tarballs/dister-${LAST}.tgz`);
}

/** The name of each further machine is also its role. */
async function setUp([first, ...others]: readonly [SystemdMachine, ...SystemdMachine[]]): Promise<void> {
  await first.sh("dister init");
  for (const machine of others) {
    const invitation = await first.sh(`dister invite ${machine.name} --role ${machine.name}`);
    await machine.sh(/dister join <<< .*/.exec(invitation)![0]);
  }
  first.write("/opt/server.js", SERVER);
  first.write("/root/dister.yaml", OLD_FILE);
  await first.sh(`cd; useradd --create-home shop; dister deploy shop v1 COLOR=red
    dister run shop --install --user shop --listen 3000; dister deploy shop v2`);
}

test.skipIf(!canBootMachines() || !hasCommitOf(LAST))(
  `the nodes, units, and versions of ${LAST} keep working`,
  async () => {
    const work = mkdtempSync(join(tmpdir(), "dister-upgrade-"));
    const network = new Network(work);
    onTestFinished(async () => {
      await network.close();
      rmSync(work, { recursive: true });
    });
    const old = await installPackages(mkdtempSync(join(work, "old-")), [await lastTarball(work)]);
    const present = await installPackages(work);
    const machines = (await network.boot(["first", "server", "client"], old)) as [SystemdMachine, ...SystemdMachine[]];
    const [first] = machines;
    const page = (): Promise<string> => first.sh("curl -fsS 127.0.0.1:3000");
    await setUp(machines);

    for (const machine of machines) {
      rmSync(join(machine.root, "usr/local", PACKAGE), { recursive: true });
      cpSync(join(present, PACKAGE), join(machine.root, "usr/local", PACKAGE), { recursive: true });
      await machine.sh("systemctl restart disterd");
      for (const server of machines.slice(0, 2))
        await eventually(() => server.sh(`dister status; dister ps shop; dister kv put upgraded ${machine.name}`));
      expect(await page()).toBe("v2 red");
    }
    await first.sh("dister upgrade finish; systemctl restart dister-shop");
    expect(await page()).toBe("v2 red");
    await first.sh("cd /; dister rollback shop; dister env set shop COLOR=blue");
    expect(await page()).toBe("v1 blue");

    await expect(first.sh("cd; dister deploy shop v3")).rejects.toThrow('replaced by "strategy: recreate"');
    first.write("/root/dister.yaml", NEW_FILE);
    await first.sh("cd; dister deploy shop v3");
    await first.reboot();
    expect(await page()).toBe("v3 blue");
    await eventually(() => first.sh("dister status"));
  },
);
