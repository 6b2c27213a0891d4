// `dister run --install` from the packed packages, on three machines with a real systemd. All three are servers of the cluster.
// vm1 has the root token, vm1 and vm2 run the shop, and vm3 runs nginx and the callers. Each test continues from the one before.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, onTestFailed, onTestFinished, test } from "vitest";
import { canBootMachines, installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

/** Answers each request with a description of its process. A POST takes a moment, so that a stop always meets open requests. */
const SHOP = `require("node:http").createServer((request, response) => {
  const { pid, env, argv } = process;
  const about = { pid, env, args: argv.slice(2), cwd: process.cwd(), uid: process.getuid(), host: require("node:os").hostname() };
  request.resume().on("end", () => setTimeout(() => response.end(JSON.stringify(about)), request.method === "POST" ? 100 : 0));
}).listen(process.env.PORT, process.env.HOST);`;

/** Sends POSTs to nginx without retries, until the file /tmp/stop exists. Prints one line for each. */
const LOAD = `const endMs = Date.now() + 600_000;
for (let caller = 0; caller < 4; caller++) (async () => {
  while (!require("node:fs").existsSync("/tmp/stop") && Date.now() < endMs) {
    try {
      const reply = await fetch("http://127.0.0.1:8080", { method: "POST", body: "order" });
      const text = await reply.text();
      console.log(reply.ok ? JSON.parse(text).host : "failed: " + reply.status);
    } catch (error) {
      console.log("failed: " + error.cause);
    }
  }
})();`;

/** Takes the API port on all addresses, and prints what it receives. */
const STRANGER = `require("node:net").createServer((socket) => socket.on("error", () => {}).once("data", (data) => {
  console.log("received", data.toString("latin1").replace(/[^ -~]/g, ""));
  socket.end("HTTP/1.1 400 Use plain HTTP\\r\\n\\r\\n");
})).listen(4168);`;

const LIBRARY = `require("@dister/client").connect({ retries: 0 }).kv.get("@deploy/shop/now/head").then(console.log);`;

const ODD_ARGUMENTS = ["100%", "%h", "a$", 'say "hi"', "a\\b", "two\nlines", "", ";", "é"];
const UNIT = "/etc/systemd/system/dister-shop.service";
const ADMIN = "DISTER_TOKEN_FILE=/etc/dister/root.token dister";

interface About {
  readonly pid: number;
  readonly uid: number;
  readonly cwd: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

describe.skipIf(!canBootMachines())("dister run --install under systemd", () => {
  let work: string;
  let network: Network;
  let vm1: SystemdMachine;
  let vm2: SystemdMachine;
  let vm3: SystemdMachine;

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), "dister-systemd-"));
    network = new Network(work);
    const machines = await network.boot(["vm1", "vm2", "vm3"], await installPackages(work));
    [vm1, vm2, vm3] = machines as [SystemdMachine, SystemdMachine, SystemdMachine];
    const [second, third] = (await vm1.sh("dister init")).match(/dister join <<< \S+/g)!;
    await vm2.sh(`sudo ${second} --address ${vm2.address}`);
    await vm3.sh(third!);
    await vm1.sh(`${ADMIN} env set shop COLOR=blue; ${ADMIN} kv put color COLOR=blue`);
    for (const machine of [vm1, vm2]) {
      machine.write("/srv/shop/v1/server.js", SHOP);
      machine.write("/etc/sudoers.d/deploy", "deploy ALL=(ALL) NOPASSWD: ALL");
      await machine.sh("useradd shop; useradd deploy; ln -s v1 /srv/shop/current; chown -R shop /srv/shop");
    }
    // nginx sends a POST to the next server only if it could not connect, so every cut request shows as a failure.
    const servers = [vm1, vm2].map(({ address }) => `server ${address}:81 max_fails=0;`).join(" ");
    const site = `upstream shop { ${servers} } server { listen 8080; location / { proxy_pass http://shop; } }`;
    vm3.write("/etc/nginx/conf.d/shop.conf", site);
    vm3.write("/srv/load.js", LOAD);
    await vm3.sh("systemctl restart nginx");
  });

  afterAll(async () => {
    await network.close();
    rmSync(work, { recursive: true });
  });

  const install = (options = "") =>
    `dister run shop --install --listen cluster:81 --check /up --count 2 ${options} -- node server.js ` +
    ODD_ARGUMENTS.map((word) => `'${word}'`).join(" ");
  const about = async ({ address }: SystemdMachine): Promise<About> =>
    JSON.parse(await vm3.sh(`node -e 'fetch("http://${address}:81").then((reply) => reply.text()).then(console.log)'`));
  const mainPid = (machine: SystemdMachine) => machine.sh("systemctl show --value -p MainPID dister-shop");
  const tokens = () => vm1.sh(`${ADMIN} token ls`);

  async function instances(): Promise<Record<string, string>> {
    const { data } = JSON.parse(await vm1.sh(`${ADMIN} service checks shop --json`));
    return Object.fromEntries(data.instances.map(({ id, state }: { id: string; state: string }) => [id, state]));
  }

  const bothPass = () => eventually(async () => expect(await instances()).toEqual({ vm1: "passing", vm2: "passing" }));

  /** Makes a change under load, and expects that no request fails until the machine answers again. */
  async function expectNoFailure(changed: SystemdMachine, change: () => Promise<unknown>): Promise<void> {
    const load = vm3.start("rm -f /tmp/stop; exec node /srv/load.js");
    onTestFinished(async () => void (await vm3.sh("touch /tmp/stop")));
    onTestFailed(async () => console.error(await changed.sh("journalctl -u dister-shop -n 60")));
    await load.prints(new RegExp(changed.name));
    await change();
    const before = load.output.length;
    await bothPass();
    await until(() => load.output.includes(changed.name, before));
    await vm3.sh("touch /tmp/stop");
    expect((await load.ended).stdout.match(/^failed.*/gm)).toBeNull();
  }

  test("it changes nothing without root, without a token, or while another program has the port", async () => {
    // Without this file, vm2 has as few rights as a client node.
    await vm2.sh("mv /etc/dister/server.token /root");
    onTestFinished(async () => void (await vm2.sh("mv /root/server.token /etc/dister")));
    let token = "";
    const refusal = async (script: string) =>
      (await vm2.attempt(`cd /srv/shop/current; DISTER_TOKEN=${token} ${script}`)).stderr;
    expect(await refusal(`sudo -u shop ${install()}`)).toContain("need root");
    expect(await refusal(install())).toContain("dister token create NAME --run shop");
    token = await vm1.sh(`${ADMIN} token create early --run shop`);
    expect(await refusal(install())).toContain("the token of this machine may not store them");
    expect(await refusal(install("--user nemo"))).toContain("the user nemo does not exist");
    expect(await refusal("dister run shop --install --listen 80 -- node server.js")).toMatch(
      /nginx \(pid \d+\) already/,
    );

    // The daemon of PM2 is known by its title.
    const daemon = 'process.title = "PM2 v6.0.0: God Daemon"; require("child_process").fork("server.js")';
    await vm2.sh(`systemd-run -u pm2 -E PORT=81 --working-directory=/srv/shop/v1 node -e '${daemon}'`);
    await eventually(() => about(vm2));
    expect(await refusal(install())).toContain("pm2 delete NAME");
    await vm2.sh(`systemctl stop pm2; test ! -e ${UNIT}; test ! -e /etc/credstore/dister-shop.token`);
  });

  test("with the root token, it creates a token, and runs the same command as the owner of the directory", async () => {
    expect(await vm1.sh(`cd /srv/shop/current; ${install()}`)).toContain("shop is passing on vm1, as the user shop");
    expect(await instances()).toEqual({ vm1: "passing" });
    const { args, uid, cwd, env } = await about(vm1);
    expect({ args, uid: String(uid), cwd }).toEqual({
      args: ODD_ARGUMENTS,
      uid: await vm1.sh("id -u shop"),
      cwd: "/srv/shop/v1",
    });
    expect(env["COLOR"]).toBe("blue");
    expect(Object.keys(env).filter((name) => name.startsWith("DISTER_TOKEN"))).toEqual([]);

    const withToken = "DISTER_TOKEN_FILE=/etc/credstore/dister-shop.token dister";
    expect(await vm1.sh(`${withToken} token self`)).toContain("run:shop@vm1");
    expect((await vm1.attempt(`${withToken} env set shop A=1`)).code).toBe(9);
    expect(await vm1.sh(`cat ${UNIT}`)).not.toMatch(/dister_[\dA-F]{16}_/);
    for (const path of ["/etc/credstore/dister-shop.token", "/run/credentials/dister-shop.service/DISTER_TOKEN_FILE"]) {
      expect((await vm1.attempt(`sudo -u deploy cat ${path}`)).stderr).toContain("Permission denied");
    }
  });

  test("with a given token and sudo, it does not run as the caller of sudo, and writes no setting into the unit", async () => {
    vm2.write("/root/run.token", await vm1.sh(`${ADMIN} token create vm2 --run shop`));
    vm2.write("/srv/install.sh", `cd /srv/shop/current; sudo DISTER_TOKEN_FILE=/root/run.token ${install()}`);
    expect(await vm2.sh("sudo -u deploy bash /srv/install.sh")).toContain("as the user shop");
    expect(await vm2.sh(`rm /root/run.token; cat ${UNIT}`)).not.toMatch(/server\.js|current|--count/);
    expect(await instances()).toEqual({ vm1: "passing", vm2: "passing" });
  });

  test.each([1, 2])(
    "on vm%i, the same command restarts nothing, other settings are refused, and other options restart the unit",
    async (number) => {
      const machine = number === 1 ? vm1 : vm2;
      const pid = await mainPid(machine);
      const before = await tokens();
      await machine.sh(`cd /srv/shop/current; ${install()}`);
      expect(await mainPid(machine)).toBe(pid);
      const { stderr } = await machine.attempt(`cd /srv/shop/current; ${install("--stop-timeout 10s")}`);
      expect(stderr).toMatch(/web.stop-timeout: \(none\) is stored, and 10 ?s is given/);
      await machine.sh(`cd /srv/shop/current; ${install("--weight 50")}`);
      expect(await mainPid(machine)).not.toBe(pid);
      expect(await tokens()).toBe(before);
    },
  );

  test("a program that crashes is reported with its reason, and is no success", async () => {
    const { code, stderr } = await vm1.attempt("cd /srv/shop; dister run broken --install -- sh -c 'exit 7'");
    expect(code).toBe(1);
    expect(stderr).toMatch(/broken is not healthy on vm1: .*code 7\n.*journalctl -u dister-broken/);
    await vm1.sh("dister run broken --uninstall");
  });

  test("a service with --fetch gets a directory for its releases, and waits for its first deploy", async () => {
    const fetch = `printf "%s" "$RELEASE" > name && cp /srv/shop/v1/server.js .`;
    const installIn = (parent: string) =>
      `dister run blog --install --user shop --cwd '${parent}/$RELEASE' --fetch '${fetch}' -- node server.js`;
    expect((await vm1.attempt(installIn("/opt"))).stderr).toContain("the user shop cannot create releases in /opt");
    expect(await vm1.sh(installIn("/srv/blog"))).toContain("blog has no process to run yet");
    await vm1.sh(`${ADMIN} deploy blog r1 --soak 6s`);
    expect(await vm1.sh("stat -c %U /srv/blog/r1-*; cat /srv/blog/r1-*/name")).toBe("shop\nr1");
    expect(await vm1.sh(installIn("/srv/blog"))).toContain("blog is passing");
    await vm1.sh("dister run blog --uninstall");
  });

  test("a sealed password is set and its key is rotated without a restart or a failed request", async () => {
    const pids = [await mainPid(vm1), await mainPid(vm2)];
    const seal = `echo tiger-marker | ${ADMIN} env set shop --secret DB --soak 6s`;
    const copyKeys = async () => vm2.sh(`echo '${await vm1.sh("dister keypair export shop")}' | dister keypair import`);
    await vm1.sh(`${ADMIN} keypair create shop`);
    await expectNoFailure(vm2, async () => {
      expect((await vm1.attempt(seal)).stdout).toMatch(/vm2.*cannot open DB: the private key/s);
      await copyKeys();
      await vm1.sh(`${seal}; ${ADMIN} keypair rotate shop`);
      await copyKeys();
      await vm1.sh(`${ADMIN} env reseal shop --soak 0; ${ADMIN} keypair purge shop`);
      const token = await vm1.sh(`${ADMIN} token create purge --deploy shop --ttl 10m`);
      const purge = "sh -c 'DISTER_TOKEN=$(cat) dister keypair purge shop'";
      expect(await vm2.sh(`echo ${token} | ${purge}`)).toContain("removed the key");
    });
    for (const machine of [vm1, vm2]) expect((await about(machine)).env["DB"]).toBe("tiger-marker");
    expect([await mainPid(vm1), await mainPid(vm2)]).toEqual(pids);
    expect(await vm1.sh("find /etc/dister-keypairs -type f -printf '%u %m\\n' | sort")).toBe("root 600\nshop 600");
    expect(await vm1.sh("grep -rla tiger-marker /etc /var/lib /var/log /run/log /tmp /root || true")).toBe("");
  });

  test("one line carries the token and the private key to a further machine", async () => {
    vm3.write("/srv/shop/current/server.js", SHOP);
    const installWith = async (options: string) => {
      const line = await vm1.sh(`${ADMIN} token create vm3 --run shop ${options}`);
      return await vm3.attempt(
        `echo '${line}' | dister run shop --install --listen cluster:81 --stdin --user www-data`,
      );
    };
    expect((await installWith("")).stderr).toMatch(/DB is sealed for the key .* nothing was changed/);
    await vm3.sh(`test ! -e ${UNIT}`);
    expect((await installWith("--with-keys")).stdout).toContain("shop is passing on vm3");
    expect((await about(vm3)).env["DB"]).toBe("tiger-marker");
    await vm3.sh("dister run shop --uninstall");
    expect(await vm3.sh("find /etc/dister-keypairs -type f -printf %u")).toBe("root");
  });

  test("a process that is killed is replaced alone", async () => {
    const pids = async () =>
      (await vm1.sh("grep -las '^node.server.js' /proc/[0-9]*/cmdline || true")).match(/\d+/g) ?? [];
    const [killed, sibling] = await pids();
    const runPid = await mainPid(vm1);
    await vm1.sh(`kill -9 ${killed}`);
    await until(async () => (await pids()).filter((pid) => pid !== killed).length === 2);
    expect(await pids()).toContain(sibling);
    expect(await mainPid(vm1)).toBe(runPid);
  });

  test("a dister run that is killed while npm replaces dister leaves no process behind, and comes back", async () => {
    const { pid } = await about(vm1);
    await vm1.sh(`mv /usr/local/bin/dister /root; kill -9 ${await mainPid(vm1)}`);
    // By default, systemd gives up after five starts.
    await until(async () => Number(await vm1.sh("systemctl show --value -p NRestarts dister-shop")) > 5);
    await vm1.sh(`test ! -e /proc/${pid}; mv /root/dister /usr/local/bin`);
    await eventually(() => about(vm1));
    await bothPass();
  });

  test("with an address, a node listens only there and on loopback", async () => {
    for (const [machine, hex] of [
      [vm1, "0100290A"],
      [vm2, "0200290A"],
    ] as const) {
      // Ports 4166 to 4168, in the state LISTEN.
      const sockets = (await machine.sh("cat /proc/net/tcp*")).match(/\w+:104[678](?= 0+:0000 0A)/g);
      expect(sockets?.sort()).toEqual(["0100007F:1048", `${hex}:1046`, `${hex}:1047`, `${hex}:1048`]);
    }
  });

  test("without any setting, no client gives a token to another user on the port of the stopped node", async () => {
    vm1.write("/srv/stranger.js", STRANGER);
    vm1.write("/usr/local/lib/library.js", LIBRARY);
    const library = `sudo -u shop DISTER_TOKEN=$(cat /etc/credstore/dister-shop.token) node /usr/local/lib/library.js`;
    await vm1.sh("systemctl stop disterd; systemd-run -u stranger --uid=nobody node /srv/stranger.js");
    const received = () => vm1.sh("journalctl -o cat -u stranger");
    // The first caller is the installed dister run.
    await expect.poll(received).toContain("received");
    const urls = ["", ...["127.0.0.1", "localhost", "127.0.0.9"].map((host) => `--api http://${host}:4168`)];
    for (const command of [library, ...urls.map((url) => `${ADMIN} kv get color ${url}`)]) {
      const { stdout, stderr } = await vm1.attempt(command);
      expect(stderr).toContain("could not be verified with /etc/dister-node-4168.pub");
      expect(stdout, "the answer of another server").toContain("COLOR");
    }
    expect((await about(vm1)).env["COLOR"]).toBe("blue");
    expect(await received()).not.toMatch(/HTTP|dister_/);

    // The node cannot start while the port is taken, and systemd keeps trying.
    expect((await vm1.attempt("systemctl start disterd")).stderr).toContain("Job for disterd.service failed");
    await expect.poll(() => vm1.sh("journalctl -o cat -u disterd")).toContain("EADDRINUSE");
    await vm1.sh("systemctl stop stranger");
    await bothPass();
    expect(await eventually(() => vm1.sh(library))).toContain('"COLOR":"blue"');
  });

  test("as the guide says, the node can get a port below 1024, and its own user can reset the token", async () => {
    const rights = ["AmbientCapabilities", "CapabilityBoundingSet"].map((name) => `${name}=CAP_NET_BIND_SERVICE`);
    const override = ["[Service]", ...rights, "Environment=DISTER_CONSUL_PORT=850"].join("\n");
    vm3.write("/etc/systemd/system/disterd.service.d/override.conf", override);
    await vm3.sh(
      "systemctl stop disterd; sudo -u dister dister token reset --cfg /etc/dister/dister.json > /root/token",
    );
    await vm3.sh("systemctl daemon-reload; systemctl start disterd");
    await eventually(() => vm3.sh("DISTER_TOKEN_FILE=/root/token dister token ls; : < /dev/tcp/127.0.0.1/850"));
  });

  test("no request fails while the unit restarts three times", async () => {
    for (let round = 0; round < 3; round++) await expectNoFailure(vm1, () => vm1.sh("systemctl restart dister-shop"));
  });

  test("while its unit is stopped, the instance is absent, and dister status lists that as a problem", async () => {
    await vm2.sh("systemctl stop dister-shop");
    await expect.poll(instances).toEqual({ vm1: "passing", vm2: "absent" });
    const status = async () => (await vm1.attempt(`${ADMIN} status`)).stdout;
    await expect.poll(status).toContain("shop is absent on vm2");
    await vm2.sh("systemctl start dister-shop");
    await bothPass();
    await expect.poll(status).not.toContain("absent");
  });

  test("no request fails while a machine reboots, and the unit stops before the node", async () => {
    await expectNoFailure(vm2, () => vm2.reboot());
    const stops = await vm2.sh("journalctl --boot=-1 -o cat -u dister-shop -u disterd | grep ^Stopp");
    expect(stops).toMatch(/Stopped dister-shop.*\nStopping disterd\./);
  });

  test("after a reboot without the cluster, the saved version answers at the same address", async () => {
    await vm1.sh(`${ADMIN} env set shop COLOR=green --soak 6s`);
    for (const machine of [vm1, vm2, vm3]) await machine.sh("systemctl disable --now disterd");
    await vm2.reboot();
    expect((await eventually(() => about(vm2))).env).toMatchObject({ COLOR: "green", DB: "tiger-marker" });
    for (const machine of [vm1, vm2, vm3]) await machine.sh("systemctl enable --now disterd");
    await bothPass();
  });

  test("a restart of the node fails after a misspelled key, and succeeds without a quorum once the port is open", async () => {
    const config = "/etc/dister/dister.json";
    await vm3.sh(`cp ${config} /tmp/good.json; sed -i '0,/{/s//{"Nmae":"x",/' ${config}`);
    expect((await vm3.attempt("systemctl restart disterd")).stderr).toContain("Job for disterd.service failed");
    for (const machine of [vm1, vm2]) await machine.sh("systemctl stop disterd");
    await vm3.sh(`cp /tmp/good.json ${config}; systemctl restart disterd; : < /dev/tcp/127.0.0.1/4168`);
    for (const machine of [vm1, vm2]) await machine.sh("systemctl start disterd");
    await eventually(tokens);
  });

  const leftovers = (machine: SystemdMachine) =>
    machine.sh("find /etc /var/lib /run/credentials -name 'dister-shop*' -o -name 'disterd-*'");

  test("--uninstall removes the unit, its files, its instance, and the token that --install created", async () => {
    await vm1.sh("dister run shop --uninstall");
    expect(await leftovers(vm1)).toBe("");
    expect(await instances()).toEqual({ vm2: "passing" });
    expect(await tokens()).not.toContain("run:");
    expect(await vm1.sh("dister run shop --uninstall")).toContain("is not installed");
  });

  test("without the cluster, --uninstall removes the unit, and prints the command that removes the instance", async () => {
    for (const machine of [vm1, vm2, vm3]) await machine.sh("systemctl stop disterd");
    const { code, stderr } = await vm2.attempt("dister run shop --uninstall");
    for (const machine of [vm1, vm3]) await machine.sh("systemctl start disterd");
    expect({ code, leftovers: await leftovers(vm2) }).toEqual({ code: 0, leftovers: "" });
    const [, command] = /dister (service rm shop --instance vm2)/.exec(stderr) ?? [];
    expect(command, stderr).toBeDefined();
    await eventually(() => vm1.sh(`${ADMIN} ${command}`));
    expect(await vm1.sh(`${ADMIN} service ls`)).not.toContain("shop");
  });

  test("dister leave undoes the join of a server and of a client node, and disables the units of dister run", async () => {
    const join = async (role: string) => vm2.sh(await vm1.sh(`${ADMIN} invite vm2 --role ${role}`));
    await vm2.sh("systemctl start disterd; mkdir -p /etc/dister-keypairs");
    await eventually(() => vm2.sh("dister leave"));
    await join("client");
    vm2.write("/root/token", await vm1.sh("cat /etc/dister/root.token"));
    await vm2.sh(
      `cd /srv/shop/current; DISTER_TOKEN_FILE=/root/token dister run cart --install --listen cluster:82 -- node server.js`,
    );
    expect(await vm2.sh("dister leave 2>&1")).toMatch(
      /last instance in use of cart.*disabled dister-cart.*vm2 has left/s,
    );
    expect(await vm2.sh("find /etc /var -name dister -o -name 'disterd.*' -o -name 'dister-node-*'")).toBe("");
    expect(await vm2.sh("ls -d /etc/dister-keypairs; systemctl is-active disterd dister-cart || true")).toBe(
      "/etc/dister-keypairs\ninactive\ninactive",
    );
    expect(await vm1.sh(`${ADMIN} node ls; ${ADMIN} service ls`)).not.toMatch(/vm2|cart/);
    expect(await join("server")).toBe("vm2 has joined as a server");
  });
});
