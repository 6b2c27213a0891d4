// The one file of `npm run executable` on machines with a real systemd, installed as the guide says.

import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { buildExecutable } from "@dister/build";
import { eventually } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { buildPlantedRelease, NEXT_VERSION } from "../../../apps/daemon/test/upgrade/planted-release.ts";
import { ROOT } from "../src/staged.ts";
import { canBootMachines, installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

const [INSTALL] = /^install .*\n^ln .*$/m.exec(readFileSync(join(ROOT, "docs/guides/install.md"), "utf8"))!;
const SITE = `service: site
cwd: /srv/site
soak: 6s
strategy: rolling
processes:
  web: { command: python3 -m http.server $PORT }`;

function workDirectory(): { work: string; network: Network } {
  const work = mkdtempSync(join(tmpdir(), "dister-executable-"));
  const network = new Network(work);
  onTestFinished(async () => {
    await network.close();
    rmSync(work, { recursive: true });
  });
  return { work, network };
}

async function install(machine: SystemdMachine, executable: string): Promise<void> {
  cpSync(executable, join(machine.root, "root/dister"));
  await machine.sh(`cd; ${INSTALL}`);
}

/** Returns the executable of a later release, which has a new state version. */
async function nextExecutable(work: string): Promise<string> {
  const dist = join(work, "next-dist");
  cpSync(join(ROOT, "apps/cli/dist"), dist, { recursive: true });
  cpSync(dirname(await buildPlantedRelease(mkdtempSync(join(work, "planted-")))), dist, { recursive: true });
  return buildExecutable(join(work, "next"), dist);
}

test.skipIf(!canBootMachines())(
  "three machines without Node.js form a secured cluster, and keep its data through a checkpoint, an upgrade, and a reboot",
  async () => {
    const { work, network } = workDirectory();
    const executable = buildExecutable(join(work, "present"));
    mkdirSync(join(work, "empty"));
    const machines = await network.boot(["first", "second", "third"], join(work, "empty"));
    const [first, ...others] = machines as [SystemdMachine, ...SystemdMachine[]];
    for (const machine of machines) {
      expect((await machine.attempt("command -v node nodejs npm")).stdout).toBe("");
      await install(machine, executable);
    }

    const refused = await first.attempt("cp /root/dister /tmp; /tmp/dister init");
    expect(refused.stderr).toContain("a systemd unit cannot run /tmp/dister");
    await first.sh("test ! -e /etc/dister");
    const lines = (await first.sh("dister init")).match(/dister join <<< .*/g)!;
    for (const [at, machine] of others.entries()) await machine.sh(lines[at]!);
    expect(await first.sh("curl -sk -o /dev/null -w '%{http_code}' https://127.0.0.1:4168/api/v1/keys")).toBe("401");
    expect(await first.sh("curl -fsk https://127.0.0.1:4168/ui/")).toContain("<html");

    first.write("/root/dister.yaml", SITE);
    first.write("/srv/site/index.html", "hello");
    await first.sh(
      "cd; useradd --create-home site; dister deploy site v1; dister run site --install --user site --listen 3000",
    );
    expect(await first.sh("dister exec site -- whoami")).toBe("site");

    // A server takes a checkpoint after 64 MiB of its log.
    await first.sh(`dister kv put color ultramarine; head -c 1000000 /dev/zero | tr '\\0' x > /root/large
      for round in $(seq 70); do echo $round >> /root/large; dister kv put large @/root/large; done`);
    for (const machine of machines)
      await eventually(() => machine.sh("grep -qs ultramarine /var/lib/dister/dister.db/state.db*"));

    const next = await nextExecutable(work);
    for (const machine of machines) {
      await install(machine, next);
      await machine.sh("systemctl restart disterd");
      await eventually(() => first.sh(`dister status; dister kv put upgraded ${machine.name}`));
    }
    expect(await first.sh("dister upgrade finish")).toBe(`the state version is ${NEXT_VERSION}`);

    await Promise.all(machines.map((machine) => machine.reboot()));
    await eventually(() => first.sh("dister status"));
    expect(
      await first.sh("dister kv get color; dister kv get upgraded; dister kv get large | grep . | tail -n 1"),
    ).toBe("ultramarine\nthird\n70");
    expect(await eventually(() => first.sh("curl -fsS 127.0.0.1:3000"))).toBe("hello");
    for (const machine of machines) expect(await machine.sh("systemctl show --value -p NRestarts disterd")).toBe("0");
  },
);

test.skipIf(!canBootMachines())(
  "init says how the unit of the npm package moves to the executable, and repairs a unit whose program is gone",
  async () => {
    const { work, network } = workDirectory();
    const [machine] = (await network.boot(["first"], await installPackages(work))) as [SystemdMachine];
    await machine.sh("dister init; dister kv put color blue");
    expect((await machine.attempt("dister init")).stderr).not.toContain("ExecStart");

    const executable = buildExecutable(join(work, "present"));
    const original = await machine.sh("cat /etc/systemd/system/disterd.service");
    cpSync(executable, join(machine.root, "opt/dister"));
    const { stderr } = await machine.attempt("/opt/dister init");
    const [, unit, line, commands] = /line ExecStart in (\S+) with\n +(.*)\nand then run: (.*)/.exec(stderr)!;
    machine.write(unit!, readFileSync(join(machine.root, unit!), "utf8").replace(/^ExecStart=.*/m, line!));
    await machine.sh(commands!);
    expect(await eventually(() => machine.sh("dister kv get color"))).toBe("blue");
    expect(await machine.attempt("/opt/dister init")).toMatchObject({
      code: 0,
      stderr: expect.not.stringContaining("ExecStart"),
    });

    machine.write(unit!, original);
    await machine.sh("systemctl daemon-reload; rm -r /usr/local/bin/{node,dister,disterd} /usr/local/lib/node_modules");
    await install(machine, executable);
    expect((await machine.attempt("systemctl restart disterd")).code).toBe(1);
    await machine.sh("dister init; systemctl restart disterd");
    expect(await eventually(() => machine.sh("dister kv get color"))).toBe("blue");
  },
);
