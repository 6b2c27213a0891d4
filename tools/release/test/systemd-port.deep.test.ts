// The port and the watchdog of `dister run` under a real systemd. vm1 is the only server, and runs nginx, the callers, and the
// shop. vm2 runs the shop for the tests with two machines. Each test continues from the one before.

import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually, until } from "@dister/testing/internal";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { canBootMachines, installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

/**
 * A POST takes a moment, so that a stop always meets open requests. `/slow` lasts while /tmp/busy exists. `/sh` runs its body.
 * `/order` adds a byte to the file `orders`.
 */
const SHOP = `const fs = require("node:fs");
if (fs.existsSync("/tmp/broken")) process.exit(1);
require("node:http").createServer(async (request, response) => {
  const body = await require("node:stream/consumers").text(request);
  if (request.url === "/sh") return require("node:child_process").exec(body, (_, out, errors) => response.end(out + errors));
  if (request.url === "/order") fs.appendFileSync("/srv/shop/orders", ".");
  if (request.url === "/slow") fs.writeFileSync("/tmp/slow", "");
  do await new Promise((resolve) => setTimeout(resolve, 10)); while (request.url === "/slow" && fs.existsSync("/tmp/busy"));
  response.end(require("node:os").hostname());
}).listen(process.env.PORT, process.env.HOST);`;

/** Notes the steps of its life in the file that its argument names. The first has a job while /tmp/busy exists. */
const WORKER = `const fs = require("node:fs");
const note = (step) => fs.appendFileSync(process.argv[2], step + " ");
setInterval(() => {}, 1e6);
if (!fs.existsSync(process.argv[2])) process.once("SIGQUIT", () => {
  process.on("SIGQUIT", () => {});
  note("signal");
  setInterval(() => fs.existsSync("/tmp/busy") || process.exit(note("finished")), 50);
});
note("started");`;

const CALLER_COUNT = 8;
/** Sends POSTs to the address in its argument without retries, until the file /tmp/stop exists. Prints the time and the result of each. */
const LOAD = `for (let caller = 0; caller < ${CALLER_COUNT}; caller++) (async () => {
  while (!require("node:fs").existsSync("/tmp/stop")) {
    const startMs = Date.now();
    const reply = await fetch(process.argv[2], { method: "POST", body: "order" });
    const text = await reply.text();
    console.log(Date.now() - startMs + " ms, " + (reply.ok ? text : "failed: " + reply.status));
  }
})();`;

/** Connects to the port in its argument every 10 ms for 5 s, and prints how many of the connections were accepted. */
const KNOCK = `let accepted = 0;
setInterval(() => require("node:net").connect(process.argv[2], "127.0.0.1", () => accepted++).on("error", () => {}), 10);
setTimeout(() => process.exit(console.log(String(accepted))), 5_000);`;

const INSTALL = "dister run shop --install --user shop";
const COMMAND = "--check /up --drain-timeout 10m -- node /srv/shop/server.js";
const TOKEN = "/etc/credstore/dister-shop.token";

let work: string;
let network: Network;
let vm1: SystemdMachine;
let vm2: SystemdMachine;

const show = (property: string, unit = "dister-shop") => vm1.sh(`systemctl show --value -p ${property} ${unit}`);

function ask(url: string, body = ""): string {
  const script = "fetch(process.argv[1], { method: `POST`, body: process.argv[2] }).then((reply) => reply.text())";
  return `node -e '${script}.then(console.log)' ${url} '${body}'`;
}

const answers = () => eventually(async () => expect(await vm1.sh(ask("http://127.0.0.1:3000"))).toBe("vm1"));

async function refuses(port = 3000, host = "127.0.0.1"): Promise<boolean> {
  return (await vm1.attempt(`: < /dev/tcp/${host}/${port}`)).stderr.includes("Connection refused");
}

/** Starts the callers. `served` resolves when a machine has answered so many more requests that some of them must be new. */
async function startLoad(url = "http://127.0.0.1:8080") {
  const load = vm1.start(`rm -f /tmp/stop; exec node /srv/load.js ${url}`);
  onTestFinished(async () => void (await vm1.sh("touch /tmp/stop")));
  const served = async ({ name }: SystemdMachine): Promise<void> => {
    const before = load.output.length;
    await until(() => load.output.slice(before).split(name).length > 5 * CALLER_COUNT);
  };
  const failures = async (): Promise<string[]> => {
    await vm1.sh("touch /tmp/stop");
    const { code, stdout, stderr } = await load.ended;
    expect(code, stderr).toBe(0);
    const lines = stdout.trim().split("\n");
    const failed = lines.filter((line) => line.includes("failed"));
    const longestMs = lines.reduce((most, line) => Math.max(most, Number.parseInt(line, 10)), 0);
    console.log(`${failed.length} of ${lines.length} POSTs have failed, and the slowest took ${longestMs} ms`);
    return failed;
  };
  const count = (text: string): number => load.output.split(text).length - 1;
  await served(vm1);
  return { served, failures, count };
}

/** Lets the jobs of workers and the requests for `/slow` last until the returned function is called, or the test ends. */
async function keepBusy(): Promise<() => Promise<void>> {
  const finish = async () => void (await vm1.sh("rm -f /tmp/busy"));
  onTestFinished(finish);
  await vm1.sh("touch /tmp/busy; rm -f /tmp/slow");
  return finish;
}

describe.skipIf(!canBootMachines())("the unit of dister run", () => {
  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), "dister-port-"));
    network = new Network(work);
    [vm1, vm2] = (await network.boot(["vm1", "vm2"], await installPackages(work))) as [SystemdMachine, SystemdMachine];
    for (const machine of [vm1, vm2]) {
      machine.write("/srv/shop/server.js", SHOP);
      await machine.sh("useradd shop; chown -R shop /srv/shop");
    }
    vm1.write("/srv/shop/worker.js", WORKER);
    vm1.write("/srv/load.js", LOAD);
    vm1.write("/srv/knock.js", KNOCK);
    // The name has two addresses, as on a usual Debian, and nginx uses both.
    vm1.write("/etc/hosts", "127.0.0.1 localhost vm1\n::1 localhost");
    const servers = [vm1, vm2].map(({ address }) => `server ${address}:3001 max_fails=0;`).join(" ");
    const sites = `server { listen 8080; location / { proxy_pass http://localhost:3000; } }
      upstream both { ${servers} } server { listen 8081; location / { proxy_pass http://both; } }`;
    vm1.write("/etc/nginx/conf.d/shop.conf", sites);
    await vm1.sh(`systemctl restart nginx; dister init; cd /srv/shop; ${INSTALL} --listen 3000 ${COMMAND}`);
  });

  beforeEach(({ onTestFailed }) => {
    // After a refused connection, nginx tries the next server. Thousands of those lines would hide the errors that cost a request.
    const logs = `journalctl -o short-precise -u 'dister-*' -u 'disterd-*' -n 60
      grep -v 'Connection refused' /var/log/nginx/error.log | tail`;
    onTestFailed(async () => console.error((await vm1.attempt(logs)).stdout));
  });

  afterAll(async () => {
    await network.close();
    rmSync(work, { recursive: true });
  });

  describe("comes back", onOneMachine);
  describe("lets a balancer move on", movingOn);
  describe("is fair to its program", fairness);
  describe("on two machines", onTwoMachines);
});

function onOneMachine(): void {
  test("no POST fails in restarts of the node, or of the program", async () => {
    const load = await startLoad();
    for (let round = 0; round < 20; round++) {
      await vm1.sh("systemctl restart disterd");
      await load.served(vm1);
    }
    await vm1.sh("dister restart shop --soak 6s");
    await load.served(vm1);
    expect(await load.failures()).toEqual([]);
  });

  test("the port opens again when restarts interrupt each other's starts, or when --install is repeated", async () => {
    for (const seconds of [0, 0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.8, 1])
      await vm1.sh(`systemctl restart dister-shop; sleep ${seconds}`);
    await answers();
    expect(await vm1.sh(`${INSTALL} --listen 3000 --weight 50 2>&1`)).toContain("restarted dister-shop.service");
    expect(await vm1.sh(ask("http://127.0.0.1:3000"))).toBe("vm1");
  });

  test.each(["KILL", "STOP"])("after SIG%s, dister run comes back", async (name) => {
    const pid = await show("MainPID");
    await vm1.sh(`kill -${name} ${pid}`);
    await until(async () => ![pid, "0"].includes(await show("MainPID")));
    await answers();
  });
}

function movingOn(): void {
  test("a stop closes the port at once, and its drain outlasts the watchdog", async () => {
    const finish = await keepBusy();
    const slow = vm1.start(ask("http://127.0.0.1:3000/slow"));
    await eventually(() => vm1.sh("test -e /tmp/slow"));
    await vm1.sh("systemctl stop --no-block dister-shop");
    await until(async () => (await refuses()) && (await refuses(3000, "::1")));
    expect(await show("WatchdogUSec")).toBe("20s");
    await vm1.sh("sleep 25");
    await finish();
    expect((await slow.ended).stdout).toBe("vm1\n");
    await vm1.sh("systemctl stop dister-shop");
    expect(await vm1.sh("node /srv/knock.js 3000")).toBe("0");
    expect(await show("ActiveState")).toBe("inactive");
  });

  test("a stop between two starts closes the port too", async () => {
    await vm1.sh("systemctl start dister-shop");
    await answers();
    await vm1.sh(`kill -9 ${await show("MainPID")}
      until test $(systemctl show --value -p SubState dister-shop) = auto-restart; do sleep 0.05; done
      systemctl stop dister-shop`);
    await until(refuses);
    expect(await show("ActiveState")).not.toMatch(/^activ/);
    await vm1.sh("systemctl start dister-shop");
    await answers();
  });

  test.each([
    ["dister is missing", "mv /usr/local/bin/dister /root", "mv /root/dister /usr/local/bin"],
    ["its token file is missing", `mv ${TOKEN} /root/token`, `mv /root/token ${TOKEN}`],
    ["the program cannot start", "touch /tmp/broken", "rm /tmp/broken"],
  ])("while %s, the port refuses; afterwards it opens", async (_cause, damage, repair) => {
    await vm1.sh(`${damage}; systemctl restart dister-shop`);
    // Requests wait for the first process, so the port can be open until that process has failed.
    await until(async () => (await vm1.sh("node /srv/knock.js 3000")) === "0");
    expect(await vm1.sh("node /srv/knock.js 3000")).toBe("0");
    await vm1.sh(repair);
    await answers();
  });

  test("the port refuses before the first release, and opens with it", async () => {
    const release = "--cwd '/srv/blog/$RELEASE' --fetch true -- node /srv/shop/server.js";
    await vm1.sh(`dister run blog --install --user shop --listen 3002 ${release}`);
    expect(await refuses(3002)).toBe(true);
    await vm1.sh("dister deploy blog r1 --soak 6s");
    expect(await vm1.sh(ask("http://127.0.0.1:3002"))).toBe("vm1");
  });

  test("--install moves the port, also below 1024, and --uninstall leaves nothing of the unit", async () => {
    const install = "dister run blog --install";
    await vm1.sh(`${install} --listen 0.0.0.0:3002; ${install} --listen 443`);
    expect(await vm1.sh(ask("http://127.0.0.1:443"))).toBe("vm1");
    expect(await refuses(3002)).toBe(true);
    await vm1.sh("dister run blog --uninstall");
    expect(await refuses(443)).toBe(true);
    expect(await vm1.sh("find /etc -name 'dister-blog*'; systemctl --failed --no-legend")).toBe("");
  });
}

function fairness(): void {
  const inProgram = (script: string) => vm1.sh(ask("http://127.0.0.1:3000/sh", script));

  test("the program inherits neither the port nor the variables of the watchdog", async () => {
    expect(await inProgram("env")).not.toMatch(/LISTEN_|NOTIFY_|WATCHDOG_/);
    const holders = (await vm1.sh("ss -Hltnp 'sport = :3000'")).match(/(?<=pid=)\d+/g);
    expect(new Set(holders)).toEqual(new Set([await show("MainPID")]));
  });

  test("the program can write uploads, share /tmp, make a sandbox, and run a setuid program, but not change /etc", async () => {
    const directories = ["/var/www/uploads", "/home/shop", "/usr/share/nginx/html/uploads", "/etc/shop"];
    await vm1.sh(
      `install -d -o shop ${directories.join(" ")}; install -m 4755 /usr/bin/id /usr/local/bin/like-sendmail`,
    );
    for (const directory of [...directories, "/tmp"]) await inProgram(`touch ${directory}/upload`);
    const written = await vm1.sh(`find ${directories.join(" ")} /tmp -name upload -printf '%h '`);
    expect(written).toBe("/var/www/uploads /home/shop /usr/share/nginx/html/uploads /tmp");
    expect(await inProgram("like-sendmail -u")).toBe("0");
    const sandbox = "unshare --user --map-root-user --net --pid --fork id -u 2>&1 || true";
    expect(await inProgram(sandbox)).toBe(await vm1.sh(`sudo -u shop ${sandbox}`));
  });

  test("a restart ends a process that has escaped from dister run", async () => {
    const pid = await inProgram("env -i setsid sleep 1000 > /dev/null 2>&1 & echo $!");
    await vm1.sh(`test -e /proc/${pid}; systemctl restart dister-shop`);
    await eventually(() => vm1.sh(`test ! -e /proc/${pid}`));
  });

  async function installWorker(name: string, options = "") {
    const command = `--protocol none --stop-signal QUIT --stop-timeout 10m ${options} -- node worker.js /tmp/${name}`;
    await vm1.sh(`cd /srv/shop; dister run ${name} --install --user shop ${command}`);
    onTestFinished(async () => void (await vm1.sh(`rm -f /tmp/busy; dister run ${name} --uninstall`)));
    return () => vm1.sh(`cat /tmp/${name}`);
  }

  test.each(["KILL", "STOP"])("after SIG%s, a worker finishes its job beside its successor", async (signal) => {
    const name = `mailer-${signal.toLowerCase()}`;
    const steps = await installWorker(name);
    const finish = await keepBusy();
    await vm1.sh(`kill -${signal} ${await show("MainPID", `dister-${name}`)}`);
    await expect.poll(steps).toBe("started signal started");
    // Neither a restart nor a stop cuts the job short, and the stop waits for it.
    await vm1.sh(`systemctl restart dister-${name}`);
    await expect.poll(steps).toBe("started signal started started");
    await vm1.sh(`systemctl stop --no-block dister-${name}`);
    await expect.poll(() => show("SubState", `dister-${name}`)).toBe("stop-post");
    await finish();
    await vm1.sh(`systemctl stop dister-${name}`);
    expect(await steps()).toBe("started signal started started finished");
  });

  test("after SIGKILL, an exclusive program starts only when its predecessor has finished", async () => {
    const steps = await installWorker("single", "--max-surge=0");
    const finish = await keepBusy();
    await vm1.sh(`kill -9 ${await show("MainPID", "dister-single")}`);
    await expect
      .poll(() => vm1.sh("journalctl -u dister-single"))
      .toContain("waiting for the processes of an earlier dister run");
    expect(await show("NRestarts", "dister-single")).toBe("1");
    await finish();
    await expect.poll(async () => (await steps()).split(" ").length).toBe(4);
    expect(await steps()).toBe("started signal finished started");
  });
}

function onTwoMachines(): void {
  test("no POST that has reached a program fails while one of them is stopped 20 times, and rebooted", async () => {
    await vm2.sh(await vm1.sh("dister invite vm2 --role client"));
    const token = await vm1.sh("dister token create vm2 --run shop");
    await vm1.sh(`${INSTALL} --listen cluster:3001`);
    await vm2.sh(`echo ${token} | ${INSTALL} --listen cluster:3001 --stdin`);
    const load = await startLoad("http://127.0.0.1:8081/order");
    let lossyStopCount = 0;
    for (let round = 0; round < 20; round++) {
      const failedCount = load.count("failed");
      await vm2.sh("systemctl stop dister-shop");
      await load.served(vm1);
      await vm2.sh("systemctl start dister-shop");
      await load.served(vm2);
      if (load.count("failed") > failedCount) lossyStopCount++;
    }
    await vm2.reboot();
    await load.served(vm2);
    // The system resets a connection that arrives just as the port closes; see "Closing" in docs/deploys/proxy.md. Any other failure
    // has another status, has reached a program, or comes with most stops.
    expect((await load.failures()).filter((line) => !line.endsWith("failed: 502"))).toEqual([]);
    for (const machine of [vm1, vm2])
      expect(Number(await machine.sh("wc -c < /srv/shop/orders")), machine.name).toBe(load.count(machine.name));
    expect(lossyStopCount).toBeLessThan(10);
  });

  test("at boot, the port refuses until the service can start", async () => {
    const wait = "ExecStart=/bin/sh -c 'touch /srv/waiting; until test -e /run/online; do sleep 0.1; done'";
    const slow = `[Unit]\nBefore=network-online.target\n[Service]\nType=oneshot\n${wait}\n[Install]\nWantedBy=network-online.target`;
    vm2.write("/etc/systemd/system/slow-network.service", slow);
    await vm2.sh("systemctl enable slow-network");
    const rebooted = vm2.reboot();
    // Look from outside. A shutdown sends SIGSTOP to a command in the machine, whose nsenter then stops too, and blocks the reboot.
    await until(() => existsSync(join(vm2.root, "srv/waiting")));
    const hasRefused = await refuses(3001, vm2.address);
    await vm2.sh("systemctl disable slow-network; touch /run/online");
    await rebooted;
    expect(hasRefused).toBe(true);
    expect(await eventually(() => vm1.sh(ask(`http://${vm2.address}:3001`)))).toBe("vm2");
  });

  test("a machine with a new address opens the port there by itself", async () => {
    await vm2.sh(`ip address del ${vm2.address}/24 dev eth0; ip address add 10.41.0.9/24 dev eth0`);
    const answersThere = () => eventually(() => vm1.sh(ask("http://10.41.0.9:3001")));
    expect(await answersThere()).toBe("vm2");
    await vm2.sh("systemctl restart dister-shop");
    expect(await answersThere()).toBe("vm2");
  });
}
