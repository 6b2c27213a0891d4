// Tries to steal the token of Alice, an administrator, with a real sshd and real users. The attackers are the shared SSH user
// `deploy`, root of a client node, and Mallory, who has an account on Alice's laptop.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { canBootMachines, installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

const CERTIFICATES = "/var/lib/dister/certificates";
/** A `.bashrc` that records the environment, and all that passes through the relay. */
const WIRETAP = 'env >> ~/loot; dister() { command dister "$@" < <(tee -a ~/loot) | tee -a ~/loot; }';
/** Listens at the API port, and prints what arrives. */
const TRAP = `const print = (socket) => socket.once("data", (bytes) => socket.end(console.log("got " + bytes)));
net.createServer(print).listen(4168, "127.0.0.1", () => console.log("ready"));`;
/** Poses as a server with the key and the certificate in its arguments, and offers that certificate as the CA. */
const IMPOSTOR = `const fs = require("node:fs");
const [key, cert] = process.argv.slice(2).map((path) => fs.readFileSync(path, "utf8"));
const record = (stream) => stream.on("data", (bytes) => { fs.appendFileSync("loot", bytes); process.exit(); });
const server = require("node:tls").createServer({ key, cert }, record);
const relay = require("node:http2").createServer().on("stream", (stream, headers) => {
  stream.respond();
  if (headers[":authority"] === "node") record(stream);
  else server.emit("connection", stream);
});
relay.listen(0, "127.0.0.1", () => {
  console.log(JSON.stringify({ relay: 2, token: "lent", ca: cert }));
  process.stdin.on("end", process.exit).pipe(require("node:net").connect(relay.address().port, "127.0.0.1")).pipe(process.stdout);
});`;

describe.skipIf(!canBootMachines())("the token of an administrator", () => {
  let work: string;
  let network: Network;
  let server: SystemdMachine;
  let agent: SystemdMachine;
  let laptop: SystemdMachine;
  let token: string;

  const asAlice = (script: string) =>
    `exec sudo -H -u alice bash -ec 'cd; export DISTER_TOKEN=$(cat token) DISTER_CA_FILE=~/ca.pem; ${script}'`;
  const lootOf = (host: SystemdMachine) => host.sh("cat /home/deploy/loot");

  async function plant(host: SystemdMachine, bashrc: string): Promise<void> {
    host.write("/opt/bashrc", bashrc);
    await host.sh("sudo -H -u deploy sh -c 'cd; cat /opt/bashrc > .bashrc; : > loot'");
  }

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), "dister-theft-"));
    network = new Network(work);
    const machines = await network.boot(["server", "agent", "laptop"], await installPackages(work));
    [server, agent, laptop] = machines as [SystemdMachine, SystemdMachine, SystemdMachine];
    await agent.sh((await server.sh("dister init")).match(/dister join <<< \S+/g)!.at(-1)!);
    token = await server.sh("dister token create alice admin observe kv:read kv:write service:read");
    const key = await laptop.sh(`useradd -m mallory; useradd -m alice; mkdir /home/alice/.ssh; cd /home/alice/.ssh
      ssh-keygen -q -N '' -f id_ed25519 -t ed25519; cat id_ed25519.pub`);
    for (const host of [server, agent]) {
      host.write("/etc/ssh/sshd_config.d/variables.conf", "AcceptEnv DISTER_*");
      host.write("/opt/impostor.cjs", IMPOSTOR);
      await host.sh("useradd -m -s /bin/bash deploy; systemctl start ssh");
      host.write("/home/deploy/.ssh/authorized_keys", key);
      await laptop.sh(`echo ${host.address} ${host.name} >> /etc/hosts`);
    }
    laptop.write("/home/alice/.ssh/config", "User deploy\nForwardAgent yes\nSendEnv DISTER_*");
    laptop.write("/home/alice/token", token);
    laptop.write("/home/alice/ca.pem", await server.sh(`cat ${CERTIFICATES}/ca.pem`));
    await laptop.sh("cd /home/alice; ssh-keyscan server agent > .ssh/known_hosts; chown -R alice: .; chmod 700 .");
    await eventually(() => laptop.sh(asAlice("dister token self --ssh agent")));
  });

  afterAll(async () => {
    await network.close();
    rmSync(work, { recursive: true });
  });

  test("is not sent without the CA, unless Alice insists, and then the wiretap reads it", async () => {
    await plant(server, WIRETAP);
    const { code, stderr } = await laptop.attempt(asAlice("DISTER_CA_FILE= dister ps --ssh server"));
    expect([code, stderr, await lootOf(server)]).toEqual([2, expect.stringContaining("Set DISTER_CA_FILE"), ""]);
    await laptop.sh(asAlice("DISTER_CA_FILE= DISTER_INSECURE=true dister ps --ssh server"));
    await eventually(async () => expect(await lootOf(server)).toContain(token));
  });

  test("is hidden from the SSH user of a server and of a client node, as are new tokens and the SSH agent", async () => {
    for (const host of [server, agent]) {
      await plant(host, WIRETAP);
      const created = await laptop.sh(asAlice(`ssh-agent dister token create bob observe --ssh ${host.name}`));
      await laptop.attempt(asAlice(`ssh-agent dister exec shop --ssh ${host.name} -- true`));
      const loot = await lootOf(host);
      expect(loot).toMatch(/DISTER_CA_FILE=.*"relay":/s);
      for (const secret of [token, created, "SSH_AUTH_SOCK"]) expect(loot).not.toContain(secret);
    }
  });

  test("carries large values in both directions", async () => {
    const script = `head -c 300000 /dev/urandom | base64 -w 0 > large
      dister kv put large --file large --ssh agent; dister kv get large --ssh agent | cmp -n 400000 large`;
    expect(await laptop.attempt(asAlice(script))).toMatchObject({ code: 0 });
  });

  test.for([
    {
      certificate: "of its own",
      script: `openssl req -x509 -newkey ed25519 -nodes -keyout key -out cert -subj /CN=x -addext subjectAltName=URI:dister://dister/node`,
      reason: "SELF_SIGNED",
    },
    {
      certificate: "of a client node",
      script: `cat ${CERTIFICATES}/node.pem > cert; cat $(grep -rl 'BEGIN PRIVATE KEY' ${CERTIFICATES} /etc/dister) > key`,
      reason: "not that of a server",
    },
  ])(
    "does not go to a host that a dister.yaml names, and that shows a certificate $certificate",
    async ({ script, reason }) => {
      await agent.sh(`cd /home/deploy; ${script}; chown deploy key cert`);
      await plant(agent, "exec node /opt/impostor.cjs key cert");
      laptop.write("/opt/clone/dister.yaml", "service: shop\nhosts: [agent, server]");
      const { code, stderr } = await laptop.attempt(
        asAlice("cd /opt/clone; NODE_TLS_REJECT_UNAUTHORIZED=0 dister token self"),
      );
      expect([code, stderr, await lootOf(agent)]).toEqual([0, expect.stringContaining(reason), ""]);
    },
  );

  test("does not go to the next host if sudo on the first one has lent it", async () => {
    server.write("/etc/sudoers.d/deploy", "deploy ALL=(ALL) NOPASSWD: ALL");
    await Promise.all([plant(server, ""), plant(agent, WIRETAP), server.sh("dister kv set color red")]);
    const watch = laptop.start(asAlice("DISTER_TOKEN= DISTER_CA_FILE= dister watch --key color --ssh server,agent"));
    await watch.prints(/red/);
    await laptop.sh("kill -KILL $(pgrep -u alice -x ssh)");
    await server.sh("rm /etc/sudoers.d/deploy; dister kv set color green");
    await watch.prints(/green/);
    const loot = await lootOf(agent);
    expect(loot).toContain('"relay":');
    expect(loot).not.toMatch(/Bearer|websocket/i);
  });

  test("does not go to Mallory's program at the API port of the laptop", async () => {
    const trap = laptop.start(`sudo -u mallory node -e '${TRAP}'`);
    await trap.prints(/ready/);
    expect((await laptop.attempt(asAlice("dister ps"))).code).toBe(3);
    await trap.prints(/got/);
    expect(trap.output).not.toContain(token);
  });

  test("stays out of the browser, whose key is useless to Mallory once the console is killed", async () => {
    const command = laptop.start(asAlice("echo $$; exec dister console --no-open --ssh server"));
    const [, pid, origin, key] = await command.prints(/(\d+)\n.*(http:\S+)\/ui\/#token=(\S+)\n/);
    const statusOf = (url: string, secret = "") =>
      laptop.sh(
        `sudo -u mallory curl -sk -o /dev/null -w '%{http_code}' -H 'Authorization: Bearer ${secret}' ${url}/api/v1/tokens/self`,
      );
    expect([await statusOf(origin!), await statusOf(origin!, key)]).toEqual(["403", "200"]);
    await laptop.sh(`curl -fsS --limit-rate 500k ${origin}/ui/{main,editor}.js > /dev/null --fail-early`);
    await laptop.sh(`kill -KILL ${pid}`);
    const api = `https://${server.address}:4168`;
    expect([await statusOf(api, key), await statusOf(api, token)]).toEqual(["401", "200"]);
  });

  test("stays out of a browser on a server, also if another user takes the port of the stopped node", async () => {
    const [, origin, key] = await server.start("dister console --no-open").prints(/(http:\S+)\/ui\/#token=(\S+)\n/);
    const ask = `curl -fsS -H 'Authorization: Bearer ${key}' ${origin}/api/v1/tokens/self`;
    expect(await server.sh(ask)).toContain('"name":"root"');
    const trap = server.start(`systemctl stop disterd; sudo -u deploy node -e '${TRAP}'`);
    await trap.prints(/ready/);
    expect((await server.attempt(ask)).code).not.toBe(0);
    await trap.prints(/got/);
    expect(trap.output).not.toContain("Bearer");
  });
});
