// Four machines with a real systemd are set up with the present package, and are then upgraded to the planted release as the guide says.

import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { eventually } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { buildPlantedRelease, NEXT_VERSION } from "../../../apps/daemon/test/upgrade/planted-release.ts";
import { canBootMachines, installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

const PACKAGE = "lib/node_modules/dister";
const SERVER = `require("node:http").createServer((request, reply) => {
  reply.end(process.env.RELEASE + " " + process.env.COLOR);
}).listen(process.env.PORT);`;
const FILE = `service: shop
cwd: /srv/shop/$RELEASE
fetch: cp /opt/server.js .
soak: 6s
strategy: recreate
processes:
  web: { command: node server.js }`;

/** There are three servers, because `dister status` fails with a warning in a cluster of two. */
const SERVERS = ["first", "second", "third"];

async function setUp([first, ...others]: readonly [SystemdMachine, ...SystemdMachine[]]): Promise<void> {
  await first.sh("dister init");
  for (const machine of others) {
    const role = SERVERS.includes(machine.name) ? "server" : "client";
    const invitation = await first.sh(`dister invite ${machine.name} --role ${role}`);
    await machine.sh(/dister join <<< .*/.exec(invitation)![0]);
  }
  first.write("/opt/server.js", SERVER);
  first.write("/root/dister.yaml", FILE);
  await first.sh(`cd; useradd --create-home shop; dister deploy shop v1 COLOR=red
    dister run shop --install --user shop --listen 3000; dister deploy shop v2`);
}

test.skipIf(!canBootMachines())("nodes, units, and versions keep working during an upgrade", async () => {
  const work = mkdtempSync(join(tmpdir(), "dister-upgrade-"));
  const network = new Network(work);
  onTestFinished(async () => {
    await network.close();
    rmSync(work, { recursive: true });
  });
  const planted = dirname(await buildPlantedRelease(mkdtempSync(join(work, "planted-"))));
  const present = await installPackages(work);
  const machines = (await network.boot([...SERVERS, "client"], present)) as [SystemdMachine, ...SystemdMachine[]];
  const [first] = machines;
  const page = (): Promise<string> => first.sh("curl -fsS 127.0.0.1:3000");
  await setUp(machines);

  for (const machine of machines) {
    rmSync(join(machine.root, "usr/local", PACKAGE), { recursive: true });
    cpSync(join(present, PACKAGE), join(machine.root, "usr/local", PACKAGE), { recursive: true });
    cpSync(planted, join(machine.root, "usr/local", PACKAGE, "dist"), { recursive: true });
    await machine.sh("systemctl restart disterd");
    for (const server of machines.slice(0, SERVERS.length))
      await eventually(() => server.sh(`dister status; dister ps shop; dister kv put upgraded ${machine.name}`));
    expect(await page()).toBe("v2 red");
  }
  expect(await first.sh("dister upgrade finish")).toBe(`the state version is ${NEXT_VERSION}`);
  await first.sh("systemctl restart dister-shop");
  expect(await eventually(page)).toBe("v2 red");
  await first.sh("cd /; dister rollback shop; dister env set shop COLOR=blue");
  expect(await page()).toBe("v1 blue");

  await first.sh("cd; dister deploy shop v3");
  await first.reboot();
  expect(await eventually(page)).toBe("v3 blue");
  await eventually(() => first.sh("dister status"));
});
