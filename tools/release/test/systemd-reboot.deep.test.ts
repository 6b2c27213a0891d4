// A machine reboots under a real systemd, without a drain, while a caller finds its service by DNS. vm1 is the server and runs the
// caller, vm2 is a client node, and both run the program as an ordinary unit with a service file.

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { canBootMachines, installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

/** The lease is so long that its end cannot be what takes the address out, even on a slow machine. */
const LEASE_MS = 120_000;
/** How long the program stays down after its node is back. It covers several checks. */
const LATE_START_MS = 5_000;

/** Listens once /run/go exists, which a reboot removes. It needs a second to stop, and stores when it began and ceased to listen. */
const PROGRAM = `const fs = require("node:fs");
const note = (step) => fs.writeFileSync("/srv/" + step, String(Date.now()));
process.on("SIGTERM", () => setTimeout(() => process.exit(note("ended")), 1_000));
const timer = setInterval(() => {
  if (!fs.existsSync("/run/go")) return;
  clearInterval(timer);
  note("listens");
  require("node:http").createServer((_, response) => response.end()).listen(8080);
}, 50);`;

const UNIT = `[Unit]
After=network.target
[Service]
ExecStart=/usr/local/bin/node /srv/web.js
[Install]
WantedBy=multi-user.target`;

/** Every 50 ms, sends a request to the first address in DNS without retries, and prints a {@link Call}. */
const CALLER = `const resolver = new (require("node:dns/promises").Resolver)();
resolver.setServers(["127.0.0.1:8600"]);
setTimeout(() => process.exit(), 600_000);
setInterval(async () => {
  const addresses = await resolver.resolve4("web.service.dister").catch(() => []);
  const atMs = Date.now();
  const options = { method: "POST", headers: { connection: "close" }, signal: AbortSignal.timeout(10_000) };
  const isServed = await fetch("http://" + (addresses[0] ?? "127.0.0.2") + ":8080", options).then(() => addresses.length > 0, () => false);
  console.log(JSON.stringify({ atMs, addresses, isServed }));
}, 50);`;

interface Call {
  readonly atMs: number;
  readonly addresses: readonly string[];
  readonly isServed: boolean;
}

async function startWeb(machine: SystemdMachine): Promise<void> {
  const check = { http: "http://localhost:8080/", interval: "2s" };
  machine.write("/etc/dister/services/web.json", JSON.stringify({ service: { name: "web", port: 8080, check } }));
  machine.write("/srv/web.js", PROGRAM);
  machine.write("/etc/systemd/system/web.service", UNIT);
  const config = JSON.parse(await machine.sh("cat /etc/dister/dister.json"));
  const Agent = { ...config.Agent, directory: "/etc/dister/services", leaseMs: LEASE_MS };
  machine.write("/etc/dister/dister.json", JSON.stringify({ ...config, Agent, Dns: { port: 8600 } }));
  await machine.sh("touch /run/go; systemctl enable --now web; systemctl restart disterd");
}

async function bootCluster(): Promise<[SystemdMachine, SystemdMachine]> {
  const work = mkdtempSync(join(tmpdir(), "dister-reboot-"));
  const network = new Network(work);
  onTestFinished(async () => {
    await network.close();
    rmSync(work, { recursive: true });
  });
  const [vm1, vm2] = (await network.boot(["vm1", "vm2"], await installPackages(work))) as [
    SystemdMachine,
    SystemdMachine,
  ];
  await vm1.sh("dister init; dister role set node service:read 'service:write web'");
  await vm1.sh("dister role set anonymous 'service:read web'");
  await vm2.sh(await vm1.sh("dister invite vm2 --role client"));
  for (const machine of [vm1, vm2]) await startWeb(machine);
  return [vm1, vm2];
}

test.skipIf(!canBootMachines())("a machine that reboots is out of DNS until its program listens again", async () => {
  const [vm1, vm2] = await bootCluster();
  vm1.write("/srv/caller.js", CALLER);
  const caller = vm1.start("exec node /srv/caller.js");
  const calls = () => (caller.output.match(/^\{.*\}$/gm) ?? []).map((line): Call => JSON.parse(line));
  const hasVm2 = ({ addresses }: Call) => addresses.includes(vm2.address);
  const timeOf = (step: string) => Number(readFileSync(join(vm2.root, "srv", step), "utf8"));
  const firstCall = (fromMs: number, matches: (call: Call) => boolean) =>
    until(() => calls().find((call) => call.atMs >= fromMs && matches(call)), String(matches));
  const first = await firstCall(0, ({ addresses }) => addresses.length === 2);
  // The leader needs a moment to learn that it can reach the port.
  await firstCall(first.atMs + 10_000, hasVm2);

  const rebootMs = Date.now();
  await vm2.reboot(() => firstCall(rebootMs, (call) => !hasVm2(call)));
  await until(async () => (await vm2.attempt("curl -fsk https://127.0.0.1:4168/health/ready")).code === 0);
  await firstCall(Date.now() + LATE_START_MS, () => true);
  await vm2.sh("touch /run/go");
  const back = await firstCall(Date.now(), (call) => call.addresses[0] === vm2.address && call.isServed);

  const [endedMs, listensMs] = [timeOf("ended"), timeOf("listens")];
  const all = calls().filter(({ atMs }) => atMs >= rebootMs);
  const goneMs = all.find((call) => !hasVm2(call))!.atMs;
  const failed = all.filter(({ isServed }) => !isServed);
  console.log(
    `The address left DNS ${goneMs - endedMs} ms after the program's end, and was in use ${back.atMs - listensMs} ms after its start. ` +
      `${failed.length} of ${all.length} requests failed.`,
  );
  expect(goneMs - endedMs).toBeLessThan(LEASE_MS / 8);
  expect(all.filter((call) => call.atMs > goneMs && call.atMs < listensMs && hasVm2(call))).toEqual([]);
  expect(failed.filter(({ atMs, addresses }) => atMs > goneMs || addresses[0] !== vm2.address)).toEqual([]);
});
