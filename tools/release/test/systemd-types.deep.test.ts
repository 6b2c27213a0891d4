// A site with a worker from dister.yaml, under a real systemd: its units, a bad day without a majority, and a stolen token of its
// pipeline. Both machines are servers, and vm1 has the root token and runs the site. Each test continues from the one before.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually } from "@dister/testing/internal";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { canBootMachines, installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

const SITE = `require("node:http").createServer((_, response) => response.end(process.env.RELEASE)).listen(process.env.PORT, process.env.HOST);`;
/** Finishes its job only after the stop signal, and once /srv/shop/busy is gone. */
const WORKER = `const fs = require("node:fs");
setInterval(() => {}, 1e6);
process.on("SIGTERM", () => setInterval(() => {
  if (fs.existsSync("/srv/shop/busy")) return fs.writeFileSync("/srv/shop/stopping", "");
  fs.writeFileSync("/srv/shop/finished", "");
  process.exit();
}, 50));`;
const FILE = `service: shop
cwd: releases/$RELEASE
fetch: cp /opt/code/* .
soak: 6s
strategy: canary
processes:
  web: { command: node site.js, check: /up }
  mailer: { command: node worker.js, protocol: none, stop-timeout: 10m }`;

/** Leaves a file for each user as whom it runs. */
const MARK = "touch /tmp/marks/$(id -un)";
const HOSTILE_FILE = String.raw`service: shop
cwd: "evil %h %n\t/$RELEASE"
fetch: "${MARK}; cp /opt/code/* .\nExecStartPre=+/bin/touch /tmp/marks/root\ntrue"
strategy: canary
processes:
  web: { command: "${MARK}; exec node site.js # %h\n#User=root", stop-timeout: 24h }
  low: { command: "${MARK}; node site.js", port: 82, check: none }`;
const INSTALL = "dister run shop --install --user shop --listen 3000";
const UNITS = "/etc/systemd/system";

const directoryOf = (release: string): unknown => expect.stringMatching(`^/srv/shop/releases/${release}-[0-9A-F]{8}$`);

describe.skipIf(!canBootMachines())("a service with two process types under systemd", () => {
  let work: string;
  let network: Network;
  let vm1: SystemdMachine;
  let vm2: SystemdMachine;
  /** The command line of the pipeline, which is not root's. */
  let pipeline: string;

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), "dister-types-"));
    network = new Network(work);
    [vm1, vm2] = (await network.boot(["vm1", "vm2"], await installPackages(work))) as [SystemdMachine, SystemdMachine];
    await vm1.sh("dister init; useradd shop; useradd ci; mkdir -m 1777 /tmp/marks");
    vm1.write("/opt/code/site.js", SITE);
    vm1.write("/opt/code/worker.js", WORKER);
    vm1.write("/opt/ci/dister.yaml", FILE);
    pipeline = `sudo -u ci DISTER_TOKEN=${await vm1.sh("dister token create ci --deploy shop")} dister`;
    await vm2.sh(await vm1.sh("dister invite vm2 --role server"));
    await eventually(async () => {
      const { data } = JSON.parse(await vm1.sh("dister node ls --json"));
      expect(data.filter(({ voter }: { voter: boolean }) => voter)).toHaveLength(2);
    });
  });

  beforeEach(({ onTestFailed }) => {
    onTestFailed(async () => console.error((await vm1.attempt("journalctl -u 'dister-*' -n 60; dister ps")).stdout));
  });

  afterAll(async () => {
    await network.close();
    rmSync(work, { recursive: true });
  });

  const ASK = `node -e 'fetch("http://127.0.0.1:3000").then((reply) => reply.text()).then(console.log)'`;
  const page = () => vm1.sh(ASK);
  const files = () => vm1.sh(`cd ${UNITS}; ls -d dister-* /etc/credstore/* /var/lib/dister-* 2>/dev/null | xargs`);
  const runTokens = async () => (await vm1.sh("dister token ls")).match(/run:shop@vm1/g) ?? [];
  const workerRelease = () =>
    vm1.sh("for pid in $(grep -las '^node.worker' /proc/[0-9]*/cmdline); do readlink $(dirname $pid)/cwd; done");

  test("--install writes a unit for each stored type, with one token, and with no setting", async () => {
    await vm1.sh(`cd /opt/ci; ${pipeline} deploy shop v1`);
    expect(await vm1.sh(INSTALL)).toMatch(/^shop is passing on vm1.*\nshop:mailer is passing on vm1/);
    expect(await page()).toBe("v1");
    expect(await files()).toBe(
      "/etc/credstore/dister-shop.token /var/lib/dister-shop /var/lib/dister-shop@mailer dister-shop.service dister-shop@mailer.service",
    );
    expect(await runTokens()).toHaveLength(1);
    expect(await vm1.sh(`cat ${UNITS}/dister-shop*`)).not.toMatch(/site\.js|worker\.js|releases|opt\/code/);
    expect(await vm1.sh(`grep -l -e --listen ${UNITS}/dister-shop*`)).toBe(`${UNITS}/dister-shop.service`);
  });

  test("a worker gets the time to finish its job, while the site keeps running", async () => {
    const limit = await vm1.sh("systemctl show --value -p TimeoutStopUSec dister-shop@mailer");
    expect(limit).toBe("1h");
    await vm1.sh("touch /srv/shop/busy; systemctl restart --no-block dister-shop@mailer");
    await eventually(() => vm1.sh("test -e /srv/shop/stopping"));
    expect(await page()).toBe("v1");
    await vm1.sh("rm /srv/shop/busy");
    await eventually(() => vm1.sh("test -e /srv/shop/finished; systemctl is-active dister-shop@mailer"));
  });

  test("one type can be removed and added, and a new token reaches the other type too", async () => {
    await vm1.sh("dister run shop --uninstall --process mailer");
    expect(await files()).toBe("/etc/credstore/dister-shop.token /var/lib/dister-shop dister-shop.service");
    expect(await runTokens()).toHaveLength(1);
    const add = "dister run shop --install --process mailer";
    expect((await vm1.attempt(`${add} --user ci`)).stderr).toContain("dister-shop.service runs as the user shop");
    const token = await vm1.sh("dister token create own --run shop");
    expect(await vm1.sh(`echo ${token} | ${add} --stdin 2>&1`)).toContain("restarted dister-shop.service");
    expect(await runTokens()).toHaveLength(0);
    expect((await vm1.sh("dister ps shop")).match(/serving/g)).toHaveLength(2);
    expect(await vm1.sh(`${INSTALL} 2>&1`)).not.toContain("restarted");
  });

  test("without a majority, rollback --local returns both types to the earlier release", async () => {
    await vm1.sh(`cd /opt/ci; ${pipeline} deploy shop v2`);
    expect([await page(), await workerRelease()]).toEqual(["v2", directoryOf("v2")]);
    await vm2.sh("systemctl stop disterd");
    expect(await vm1.sh("dister rollback shop --local")).toContain("shop on this machine is back at v1");
    expect([await page(), await workerRelease()]).toEqual(["v1", directoryOf("v1")]);
    expect(await vm1.sh("find /var/lib/dister-shop* ! -user shop")).toBe("");
  });

  test("the local rollback holds across a reboot, at which the site starts before its node", async () => {
    // The boot ends only if the site answers while the node is still starting.
    vm1.write("/opt/wait.sh", `until ${ASK}; do sleep 0.2; done`);
    vm1.write(`${UNITS}/disterd.service.d/late.conf`, "[Service]\nExecStartPre=/bin/sh /opt/wait.sh");
    await vm1.reboot();
    await vm1.sh(`rm -r ${UNITS}/disterd.service.d; systemctl daemon-reload`);
    expect(await page()).toBe("v1");
    await expect.poll(workerRelease).toEqual(directoryOf("v1"));
    const stops = await vm1.sh("journalctl --boot=-1 -o cat -u 'dister-*' -u disterd | grep ^Stopp | tail -n 4");
    expect(stops).toMatch(/^(Stopped dister-shop.*\n){2}Stopping disterd\./);

    await vm2.sh("systemctl start disterd");
    await expect.poll(async () => (await vm1.attempt("dister reconcile shop")).stdout).toContain("--take vm1");
    expect(await page()).toBe("v1");
    await vm1.sh("dister reconcile shop --take vm1");
  });

  /** Runs root's commands, and returns all that they have printed. */
  async function commandsOfRoot(): Promise<string> {
    const commands = [INSTALL, "dister exec shop -- node -e 1", "dister ps", "dister history shop", "dister run shop"];
    let output = "";
    for (const command of [...commands, "dister rollback shop --local --dry-run"]) {
      const { stdout, stderr } = await vm1.attempt(command);
      output += stdout + stderr;
    }
    return output;
  }

  /** Lists what the attacker could have gained outside of its own directories. */
  const outside = () =>
    vm1.sh(
      "find /etc /opt /root /usr/local/bin /srv -path /srv/shop -prune -o -user shop ! -name '*.key' -print; ls /tmp/marks",
    );

  test("a hostile dister.yaml and hostile variables gain nothing beyond the user of the service", async () => {
    vm1.write("/opt/mark.js", `require("node:child_process").execSync(${JSON.stringify(MARK)});`);
    vm1.write("/opt/ci/dister.yaml", HOSTILE_FILE);
    const variables = "NODE_OPTIONS=--require=/opt/mark.js LD_PRELOAD=/missing.so -m $'\\e]0;title\\a'";
    // The reboot has emptied /tmp.
    await vm1.sh("mkdir -p -m 1777 /tmp/marks");
    await vm1.attempt(`cd /opt/ci; ${pipeline} deploy shop v3 ${variables} --force`);
    const output = await commandsOfRoot();
    expect(output).toContain("shop is installed for the user shop, so root does not run its program");
    expect(output).not.toContain("\x1b");
    expect(await page()).toBe("v3");
    expect(output).toContain("shop:low is not healthy on vm1");
    expect(await vm1.sh(`cat ${UNITS}/dister-shop*`)).not.toMatch(/marks|evil|Ambient|=root|86400/);
    expect(await outside()).toBe("shop");
  });

  test("a stored cwd outside of the base directory, or behind a link, gives the user no directory", async () => {
    await vm1.sh("sudo -u shop ln -s /etc /srv/shop/link");
    for (const [cwd, refusal] of [
      ["/etc/cron.d/new", "does not lie below the base directory /srv/shop"],
      ["link/new", "the user shop cannot create releases in /srv/shop/link/new"],
    ]) {
      vm1.write("/opt/ci/dister.yaml", FILE.replace("releases", cwd!));
      await vm1.attempt(`cd /opt/ci; ${pipeline} deploy shop v4 --force`);
      expect((await vm1.attempt(INSTALL)).stderr).toContain(refusal);
    }
    expect(await vm1.sh("find /etc -name new")).toBe("");
  });

  test("a dister.yaml that the program has planted is not deployed by root, and its verify does not run", async () => {
    for (const [extra, options, refusal] of [
      [`verify: ${MARK}`, "--file dister.yaml", 'there is no setting "verify"'],
      ["", "", "/srv/shop belongs to another user"],
    ]) {
      vm1.write("/opt/planted.yaml", `${FILE}\n${extra}`);
      await vm1.sh("sudo -u shop cp /opt/planted.yaml /srv/shop/dister.yaml");
      const { stderr } = await vm1.attempt(`cd /srv/shop; dister deploy shop v5 ${options} --dry-run`);
      expect(stderr).toContain(refusal);
    }
    await vm1.sh(
      "mkdir /opt/own; cp /opt/planted.yaml /opt/own/dister.yaml; chown -R ci: /opt/own; chmod -R g+w /opt/own",
    );
    await vm1.sh("cd /opt/own; SUDO_UID=$(id -u ci) SUDO_GID=$(id -g ci) dister deploy shop v5 --dry-run --force");
  });

  test("a head that is written by hand gets no unit for a type with a hostile name", async () => {
    const before = await files();
    const edit = `const client = require("@dister/client").connect();
      const key = "@deploy/shop/now/head";
      client.kv.getJson(key).then((head) => {
        head.current.settings = { processes: { "x.service\\nUser=root": { command: "true" }, "../../cron.d/x": { command: "true" } } };
        return client.kv.set(key, JSON.stringify(head));
      }).then(() => client.close());`;
    vm1.write("/usr/local/lib/edit.js", edit);
    await vm1.sh(pipeline.replace(/dister$/, "node /usr/local/lib/edit.js"));
    await commandsOfRoot();
    expect(await files()).toBe(before);
    expect(await outside()).toBe("shop");
  });

  test("links in the state directories lead neither rollback --local nor --uninstall to the files of root", async () => {
    const plant = `cd /var/lib/dister-shop; ln -s /etc/precious directory
      for name in shop.rollback shop.rollback.tmp; do ln -sf /etc/precious/file $name; done`;
    vm1.write("/etc/precious/file", "precious");
    await vm1.sh(`sudo -u shop sh -c '${plant}'`);
    await vm1.attempt("dister rollback shop v1 --local");
    await vm1.sh("dister run shop --uninstall");
    expect(await vm1.sh("cat /etc/precious/file")).toBe("precious");
    expect([await files(), await outside()]).toEqual(["", "shop"]);
  });
});
