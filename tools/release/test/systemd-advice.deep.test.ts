// Machines with a real systemd get other addresses, and root types what the messages say. Each test continues from the one before.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { canBootMachines, installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

const SHOP = `require("node:http").createServer((_, response) => response.end("shop")).listen(process.env.PORT, process.env.HOST);`;
const INSTALL = "cd /srv/shop; dister run shop --install --listen cluster:81 -- node server.js";

describe.skipIf(!canBootMachines())("under systemd", () => {
  let work: string;
  let network: Network;
  let vm1: SystemdMachine;
  let vm2: SystemdMachine;
  let vm3: SystemdMachine;
  let web: SystemdMachine;
  let token: string;

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), "dister-advice-"));
    network = new Network(work);
    const machines = await network.boot(["vm1", "vm2", "vm3", "web"], await installPackages(work));
    [vm1, vm2, vm3, web] = machines as [SystemdMachine, SystemdMachine, SystemdMachine, SystemdMachine];
    vm1.write("/srv/shop/server.js", SHOP);
    await vm1.sh(`dister init; dister kv set key precious; useradd shop; chown -R shop /srv/shop; ${INSTALL}`);
    token = await vm1.sh("cat /etc/dister/root.token");
  });

  afterAll(async () => {
    await network.close();
    rmSync(work, { recursive: true });
  });

  const invite = (role: string) => vm1.sh(`dister invite --role ${role}`);
  const refusal = async (machine: SystemdMachine, script: string) => (await machine.attempt(script)).stderr;
  const renumber = (machine: SystemdMachine, address: string) =>
    machine.sh(`ip -4 address flush dev eth0; ip address add ${address}/24 dev eth0`);
  const expectShopAt = (address: string) =>
    expect
      .poll(() => web.sh(`node -e 'fetch("http://${address}:81").then((reply) => reply.text()).then(console.log)'`))
      .toBe("shop");
  const expectListed = (pattern: RegExp) => expect.poll(() => vm1.sh("dister node ls")).toMatch(pattern);

  async function expectData(...machines: SystemdMachine[]): Promise<void> {
    // With an address, the command does not fall back on another node.
    const read = `DISTER_TOKEN=${token} dister --api https://127.0.0.1:4168 kv get key`;
    for (const machine of machines) await expect.poll(() => machine.sh(read)).toBe("precious");
  }

  test("init asks for what it cannot choose, and starts when it is given that", async () => {
    await vm3.sh("unshare --mount-proc sh -c 'echo bad+name > /proc/sys/kernel/hostname'");
    await vm3.sh("ip address add 10.41.1.3/24 dev eth0; mkdir /etc/dister; echo x > /etc/dister/root.token");
    expect(await refusal(vm3, "setpriv --reuid=nobody dister init")).toContain("use sudo");
    expect(await refusal(vm3, "dister init")).toContain("use --address");
    expect(await refusal(vm3, "dister init --address vm3")).toContain("choose one with --name");
    expect(await refusal(vm3, "dister init --address vm3 --name vm3")).toContain("Give --address the IP address");
    const init = `dister init --address ${vm3.address} --name vm3`;
    expect(await refusal(vm3, init)).toContain("move that file away");
    await vm3.sh("mv /etc/dister/root.token /root; chmod o-x /usr/local/bin/node");
    expect(await refusal(vm3, init)).toContain("install Node.js and dister for all users");
    await vm3.sh(`chmod o+x /usr/local/bin/node; ${init}; dister status`);
    expect(await refusal(vm3, await invite("server"))).toMatch(/its CA is not the one.*dister leave/s);
    await vm3.sh("dister leave --force; hostname vm3");
    await renumber(vm3, vm3.address);
  });

  test("the only server, its program, and its client node follow a new address", async () => {
    await web.sh(`${await invite("client")} --address ${web.address}`);
    await renumber(vm1, "10.41.0.11");
    await vm1.reboot();
    expect(await refusal(vm1, "dister status")).toContain("systemctl status disterd");
    expect(await refusal(vm1, "dister init")).toMatch(/cannot listen on 10.41.0.1,.*with --address/);
    const lines = (await vm1.sh("dister init --address 10.41.0.11")).match(/dister join <<< \S+/g)!;
    await web.sh(lines[2]!);
    await expectData(vm1, web);
    await expectShopAt("10.41.0.11");
    await vm1.sh(INSTALL);
    expect((await vm1.attempt("grep -rwF 10.41.0.1 /etc /var/cache/dister")).stdout).toBe("");
    await expectShopAt("10.41.0.11");
    await expect.poll(() => web.sh("cat /var/cache/dister/fallback")).toContain('["https://10.41.0.11:4168"]');
  });

  test("the only server comes back after leave --force", async () => {
    const [, files, suffix] = /contain secrets: (.*)\n.* remove (\S+) from/.exec(await vm1.sh("dister leave --force"))!;
    await vm1.sh(`for file in ${files}; do mv $file \${file%${suffix}}; done; dister join; ${INSTALL}`);
    await expectData(vm1, web);
  });

  test("one of three servers, and a client node, follow a new address", async () => {
    await vm2.sh(`${await invite("server")} --address ${vm2.address}`);
    await vm3.sh(`${await invite("server")}; dister status`);
    for (const [machine, address] of [
      [vm2, "10.41.0.12"],
      [web, "10.41.0.14"],
    ] as const) {
      await renumber(machine, address);
      await machine.sh(`dister join --address ${address}`);
      await expectListed(new RegExp(`^${machine.name} .*${address}`, "m"));
    }
    // This server has joined without --address, and needs no command.
    await renumber(vm3, "10.41.0.13");
    await expectListed(/^vm3 .*10.41.0.13/m);
    await expectData(vm1, vm2, vm3, web);
  });

  test("three servers that get new addresses at once find each other through Peers", async () => {
    const servers = [vm1, vm2, vm3];
    for (const machine of servers) await machine.sh("systemctl stop disterd");
    for (const [index, machine] of servers.entries()) await renumber(machine, `10.41.0.2${index + 1}`);
    const joins = servers.map((machine, index) => machine.start(`dister join --address 10.41.0.2${index + 1}`));
    for (const waiting of joins) await waiting.prints(/waiting for the node: no leader.*list them under Peers/s);
    for (const machine of servers) {
      const config = JSON.parse(await machine.sh("cat /etc/dister/dister.json"));
      const Peers = ["10.41.0.21", "10.41.0.22", "10.41.0.23"];
      machine.write("/etc/dister/dister.json", JSON.stringify({ ...config, Peers }));
    }
    await Promise.all(servers.map((machine) => machine.sh("systemctl restart disterd")));
    for (const waiting of joins) expect(await waiting.ended).toMatchObject({ code: 0 });
    await web.sh(await invite("client"));
    await expectData(vm1, vm2, vm3, web);
    await expectShopAt("10.41.0.21");
  });

  test("a server gets other ports once no unit uses them", async () => {
    expect(await refusal(vm1, "dister join --base-port 5166")).toContain("dister run SERVICE --uninstall");
    await vm1.sh(`dister run shop --uninstall; dister join --base-port 5166; ${INSTALL}`);
    await expectShopAt("10.41.0.21");
    await vm1.sh("dister run shop --uninstall; dister join --base-port 4166; test ! -e /etc/dister-node-5168.pub");
    await expectData(vm1);
  });

  test.each(["dister recover --yes", "disterd reset --yes; disterd restore --from /root/last.backup"])(
    "the offline commands work as root and without options: %s",
    async (commands) => {
      await vm1.sh("dister snapshot save --force /root/last.backup");
      for (const machine of [vm1, vm2, vm3]) await machine.sh("systemctl stop disterd");
      token = await vm1.sh(`(${commands}) > /dev/null; dister token reset`);
      await vm1.sh("systemctl start disterd");
      await expectData(vm1);
      for (const machine of [vm2, vm3]) await machine.sh("dister node reset --yes; systemctl start disterd");
      await expectData(vm2, vm3, web);
    },
  );
});
