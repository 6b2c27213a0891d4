// Debian's monitoring plugins run as the scripts of a service file, under the unit that `dister init` writes.

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { canBootMachines, installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

const GUIDE = readFileSync(new URL("../../../docs/reference/agents.md", import.meta.url), "utf8");
const PLUGINS = "/usr/lib/nagios/plugins";

type Row = readonly [service: string, command: string, shown: RegExp];
const ORDINARY: readonly Row[] = [
  ["disk", `${PLUGINS}/check_disk -w 2 -c 1 -p /`, /passing .*DISK OK/],
  ["full-disk", `${PLUGINS}/check_disk -w 100% -c 100% -p /`, /critical .*DISK CRITICAL/],
  ["load", `${PLUGINS}/check_load -w 999 -c 999`, /passing .*load average/],
  ["swap", `${PLUGINS}/check_swap -w 2% -c 1%`, /SWAP (OK|WARNING|CRITICAL)/],
  ["users", `${PLUGINS}/check_users -w 99 -c 99`, /passing .*USERS OK/],
  ["tcp", `${PLUGINS}/check_tcp -H vm -p 80`, /passing .*TCP OK/],
  ["http", `${PLUGINS}/check_http -H vm`, /passing .*HTTP OK/],
  ["dummy", `${PLUGINS}/check_dummy 1 slow`, /warning .*WARNING: slow/],
  ["curl", "curl -sSI http://vm/", /passing .*200 OK/],
  ["unit", "systemctl is-active nginx", /passing .*active/],
  ["reason", "sh /etc/dister/reason.sh", /critical .*the queue of dister is full/],
];
const RESTRICTED: readonly Row[] = [
  ["ping", "ping -c 1 127.0.0.1", /passing .*1 received/],
  ["check-ping", `${PLUGINS}/check_ping -H 127.0.0.1 -p 1 -w 5000,99% -c 5000,99%`, /passing .*PING OK/],
  ["icmp", `${PLUGINS}/check_icmp -H 127.0.0.1 -w 5000,99% -c 5000,99%`, /passing .*OK/],
  ["procs", `${PLUGINS}/check_procs -c 1: -C nginx`, /passing .*PROCS OK/],
  ["pgrep", "pgrep -l nginx", /passing .*nginx/],
];

describe.skipIf(!canBootMachines())("under systemd", () => {
  let work: string;
  let network: Network;
  let vm: SystemdMachine;

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), "dister-scripts-"));
    network = new Network(work);
    [vm] = (await network.boot(["vm"], await installPackages(work))) as [SystemdMachine];
    await vm.sh("dister init; dister role set node service:read service:write");
    const services = [...ORDINARY, ...RESTRICTED].map(([name, command]) => ({
      name,
      check: { args: command.split(" "), interval: "3s" },
    }));
    vm.write("/etc/dister/services/all.json", JSON.stringify({ services }));
    vm.write("/etc/dister/reason.sh", 'echo "the queue of $USER is full" >&2; exit 2');
    const config = JSON.parse(await vm.sh("cat /etc/dister/dister.json"));
    const Agent = { ...config.Agent, directory: "/etc/dister/services" };
    vm.write("/etc/dister/dister.json", JSON.stringify({ ...config, Agent }));
    await vm.sh("systemctl restart disterd");
  });

  afterAll(async () => {
    await network.close();
    rmSync(work, { recursive: true });
  });

  async function expectShown(rows: readonly Row[]): Promise<void> {
    for (const [service, , shown] of rows)
      await expect.poll(() => vm.sh(`dister service checks ${service}`)).toMatch(shown);
  }

  test("ordinary scripts run, and their output is shown", () => expectShown(ORDINARY));

  test("scripts that ping, or that look for the processes of other users, run with the lines of the guide", async () => {
    vm.write("/etc/systemd/system/disterd.service.d/override.conf", /```ini\n([^`]+)```/.exec(GUIDE)![1]!);
    await vm.sh("systemctl daemon-reload; systemctl restart disterd");
    await expectShown(RESTRICTED);
  });
});
