// Attacks of a second, unprivileged user on clusters from `dister init`. The systemd test repeats one with the default paths.

import { chmodSync, copyFileSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createKey, publicKeyOf } from "@dister/certificates";
import { firstAuthority, issueCredentials } from "@dister/certificates/signing";
import { type ClientOptions, connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { Child, eventually, sampleOf, until } from "@dister/testing/internal";
import { SOCKET_PROTOCOL } from "@dister/types/internal";
import { describe, expect, onTestFinished, test } from "vitest";
import { freeBase } from "./free-base.ts";
import { DAEMON, Site, type TestMachine } from "./machines.ts";
import { asOtherUser, CAN_SWITCH_USER, takePort } from "./other-user.ts";
import { MAIN } from "./supervised.ts";

const UNVERIFIED = "could not be verified";
const TRANSPORTS = ["http", "websocket"] as const;

/** Returns a machine that is not set up yet. Every user can create files in the directory of its site, as in /tmp. */
function newSite() {
  const site = new Site();
  onTestFinished(() => site.close());
  chmodSync(site.directory, 0o1777);
  return { site, one: site.add("one") };
}

/** Returns a cluster of one server, with the key `shop/env`. */
async function newCluster() {
  const { site, one } = newSite();
  expect(await one.setUp("init")).toMatchObject({ code: 0 });
  expect(await site.admin(one, "kv", "put", "shop/env", "NAME=a")).toMatchObject({ code: 0 });
  return { site, one };
}

/** Starts a script of dister as root, until the test ends. */
function start(args: readonly string[], options?: ConstructorParameters<typeof Child>[1]): Child {
  const child = new Child([process.execPath, ...args], options);
  onTestFinished(async () => void (await child.signal("SIGKILL")));
  return child;
}

describe.skipIf(!CAN_SWITCH_USER)("a node from dister init or dister join serves nobody without a token", () => {
  /**
   * Tries every transport again and again. Prints `served` or `refused` with its name, for each answer. It knocks fastest right after
   * a transport has opened, and waits for a closed port with plain connections, which are cheap.
   */
  const KNOCK = `const { host, api } = input;
    const http = (port, method, path, body) => () => new Promise((resolve, reject) => {
      const headers = { "content-type": "application/json" };
      const onReply = (reply) => reply.on("error", reject).on("end", () => resolve(reply.statusCode < 300)).resume();
      require("node:http").request({ host, port, method, path, headers }, onReply).on("error", reject).end(JSON.stringify(body));
    });
    const resolver = new (require("node:dns").promises.Resolver)();
    resolver.setServers([host + ":" + (api + 9)]);
    const transports = {
      role: http(api, "PUT", "/api/v1/roles/anonymous", { rules: ["kv:read", "kv:write"] }),
      bootstrap: http(api, "POST", "/api/v1/tokens/bootstrap", {}),
      original: http(api, "GET", "/kv"),
    metrics: http(api, "GET", "/metrics"),
      consul: http(api + 8, "PUT", "/v1/kv/planted", 1),
      dns: () => resolver.resolve4("shop.service.consul").then(() => true, (error) => error.code === "ECONNREFUSED" && Promise.reject()),
      socket: () => new Promise((resolve, reject) => {
        const socket = new WebSocket("ws://" + host + ":" + api + "/api/v1/ws", input.protocol);
        socket.onopen = () => socket.send('{"id":1,"op":"cluster.status"}');
        socket.onmessage = ({ data }) => (resolve(JSON.parse(data).status === 200), socket.close());
        socket.onerror = socket.onclose = reject;
      }),
    };
    console.log("knocking");
    const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
    const isOpen = (port) => new Promise((resolve) => {
      const socket = require("node:net").connect(port, host, () => (socket.destroy(), resolve(true)));
      socket.on("error", () => resolve(false));
    });
    const waits = new Map();
    const opening = (port) => {
      const wait = async () => {
        while (!(await isOpen(port))) await pause(5);
        waits.delete(port);
      };
      if (!waits.has(port)) waits.set(port, wait());
      return waits.get(port);
    };
    Object.entries(transports).map(async ([name, knock]) => {
      let answerCount = 0;
      for (;;) {
        try {
          console.log((await knock()) ? "served" : "refused", name);
          answerCount++;
        } catch {
          answerCount = 0;
          if (name !== "dns") await opening(name === "consul" ? api + 8 : api);
        }
        await pause(Math.min(5 + answerCount, 50));
      }
    });`;

  async function knockAt(host: string, api: number) {
    const attacker = asOtherUser(KNOCK, { host, api, protocol: SOCKET_PROTOCOL });
    await attacker.prints(/knocking/);
    return async function expectRefused(...adapters: string[]): Promise<void> {
      const from = attacker.output.length;
      for (const name of ["role", "bootstrap", "original", "metrics", "socket", ...adapters]) {
        await until(
          () => attacker.output.includes(name, from),
          () => `an answer at the transport ${name}`,
        );
      }
      expect([...new Set(attacker.output.match(/served \w+/g))]).toEqual([]);
    };
  }

  /** Starts the stopped node with the Consul API and DNS, while the other user tries all transports. */
  async function startUnderAttack({ url, dir }: TestMachine) {
    const host = new URL(url).hostname;
    const api = Number(new URL(url).port);
    const expectRefused = await knockAt(host, api);
    const adapters = [`--ConsulHost=${host}`, `--ConsulPort=${api + 8}`, `--DnsHost=${host}`, `--DnsPort=${api + 9}`];
    const node = start([DAEMON, "--cfg", join(dir, "dister.json"), ...adapters]);
    await node.prints(/node started/);
    return { node, expectRefused: () => expectRefused("consul", "dns") };
  }

  test.each(sampleOf(["root.token", "first-token", "dister.json", "started process"], 1))(
    "when init is killed after the step %s, and is repeated",
    async (step) => {
      const { site, one } = newSite();
      const base = await freeBase(one.address);
      const expectRefused = await knockAt(one.address, base + 2);
      const port = ["--base-port", String(base)];
      const first = start([MAIN, "init", "--dir", one.dir, "--name", one.name, "--address", one.address, ...port]);
      first.process.stderr.on("data", () => first.output.includes(step) && first.process.kill("SIGKILL"));
      await first.ended;
      // The first init may have started the node. Its log has the process id even if init could not print that.
      onTestFinished(() => one.killLogged());
      await eventually(async () => expect(await one.setUp("init", ...port)).toMatchObject({ code: 0 }));
      await expectRefused();
      await site.expectWorking(one);
      await until(() => !one.has("data/first-token"));
    },
  );

  test.each(sampleOf(["server", "client"], 1))(
    "while a joined %s has no data and reaches no other node",
    async (role) => {
      const { site, one } = await newCluster();
      const two = site.add("two");
      expect(await two.setUp("join", await site.invite(one, "--role", role))).toMatchObject({ code: 0 });
      await Promise.all([one.stop(), two.stop()]);
      rmSync(join(two.dir, "data/dister.db"), { recursive: true });
      await (await startUnderAttack(two)).expectRefused();
    },
  );

  test("after the restore of a backup without tokens, before and after dister token reset", async () => {
    const { site, one } = await newCluster();
    const open = await startTestNode();
    const backup = join(site.directory, "open.backup");
    await site.dister(["service", "add", "shop", "127.0.0.1:80", "--check", "none", "--api", open.url]);
    await site.dister(["snapshot", "save", backup, "--api", open.url]);
    await Promise.all([open.stop(), one.stop()]);
    rmSync(join(one.dir, "data/dister.db"), { recursive: true });
    const config = ["--cfg", join(one.dir, "dister.json")];
    expect(await site.dister(["snapshot", "restore", backup, "--force", ...config])).toMatchObject({ code: 0 });

    const { node, expectRefused } = await startUnderAttack(one);
    await expect.poll(async () => (await site.dister(["service", "ls"], one.env)).err).toContain("dister token reset");
    await expectRefused();
    await node.signal("SIGTERM");
    writeFileSync(join(one.dir, "root.token"), (await site.dister(["token", "reset", ...config])).out);
    await startUnderAttack(one);
    await expect.poll(async () => (await site.admin(one, "service", "ls")).out).toContain("shop");
    await expectRefused();
  });
});

describe.skipIf(!CAN_SWITCH_USER)("another user on the port of a stopped node", () => {
  /** Returns a certificate for the name and address of a node, from a CA that has the name of the real one. */
  async function forge({ name, address }: TestMachine, { key = createKey(), wallMs = Date.now() } = {}) {
    const signer = { group: "default.group.dister", secrets: ["other"], wallMs };
    const node = { name, client: false, hosts: [address], publicKey: publicKeyOf(key) };
    return { ...(await issueCredentials(await firstAuthority(signer), signer, node)), key };
  }

  async function readWithLibrary(one: TestMachine, options: ClientOptions) {
    await using client = connect({ urls: one.url, token: one.read("root.token"), retries: 1, ...options });
    return await client.kv.get("shop/env");
  }

  test("gets no request from a command or the library, whichever certificate it shows", async () => {
    const { site, one } = await newCluster();
    const agent = site.add("agent");
    await agent.setUp("join", await site.invite(one, "--role", "client"));
    const caFiles = ["node.pub", "data/certificates/ca.pem"].map((file) => join(one.dir, file));
    const ways = caFiles.flatMap((caFile) => TRANSPORTS.map((transport) => ({ caFile, transport })));
    for (const way of ways) expect(await readWithLibrary(one, way)).toBe("NAME=a");
    await Promise.all([one.stop(), agent.stop()]);

    const stolen = {
      cert: agent.read("data/certificates/node.pem"),
      key: agent.read("data/certificates/node-key.pem"),
    };
    for (const tls of [undefined, await forge(one), stolen]) {
      const stranger = await takePort(one.url, tls);
      for (const way of ways) await expect(readWithLibrary(one, way)).rejects.toThrow(UNVERIFIED);
      for (const command of [["status"], ["kv", "put", "a", "1"], ["snapshot", "save", join(one.dir, "backup")]]) {
        expect((await site.admin(one, ...command)).err).toContain(UNVERIFIED);
      }
      expect((await one.setUp("init")).err).toMatch(/the node has not started: .*in use/);
      expect((await stranger.signal("SIGKILL")).stdout).not.toMatch(/HTTP|dister_/);
    }
  });

  test("gets no request from dister run, which keeps its program and follows the node again", async () => {
    const { site, one } = await newCluster();
    const env = {
      ...one.env,
      DISTER_TOKEN_FILE: join(one.dir, "root.token"),
      STATE_DIRECTORY: one.dir,
      TMPDIR: one.dir,
    };
    await site.admin(one, "env", "set", "shop", "NAME=a");
    const program = `console.log("start", process.env.NAME); require("node:http").createServer((_, reply) => reply.end()).listen(process.env.PORT)`;
    const run = start([MAIN, "run", "shop", "--min-wait", "0", "--", process.execPath, "-e", program], {
      env,
      cwd: one.dir,
    });
    await run.prints(/start a/);
    await expect.poll(async () => (await site.admin(one, "ps", "shop")).out).toContain("serving");
    await one.stop();
    await run.prints(/is not reachable/);
    const stranger = await takePort(one.url, await forge(one));
    await stranger.prints(/(connection.*){3}/s);
    await run.prints(new RegExp(UNVERIFIED));
    expect((await stranger.signal("SIGKILL")).stdout).not.toMatch(/HTTP|dister_/);
    await one.start();
    await site.admin(one, "env", "set", "shop", "NAME=b", "--force");
    await run.prints(/start b/);
    expect(run.output.match(/start [ab]$/gm)).toEqual(["start a", "start b"]);
  });

  test("is not trusted for a CA that Node.js trusts, nor when the CA file is empty or missing", async () => {
    const { one } = await newCluster();
    await one.stop();
    const forged = await forge(one);
    const stranger = await takePort(one.url, forged);
    writeFileSync(join(one.dir, "public.pem"), forged.ca);
    writeFileSync(join(one.dir, "empty.pem"), "");
    for (const file of ["data/certificates/ca.pem", "empty.pem", "missing.pem"]) {
      const env = { ...one.env, DISTER_CA_FILE: file, NODE_EXTRA_CA_CERTS: "public.pem" };
      expect((await start([MAIN, "kv", "get", "shop/env"], { env, cwd: one.dir }).ended).stderr).toContain(file);
    }
    expect(stranger.output).not.toContain("HTTP");
  });

  test("would need the key of the node, which a client accepts even with an expired certificate", async () => {
    const { one } = await newCluster();
    await one.stop();
    const expired = await forge(one, { key: one.read("data/certificates/node-key.pem"), wallMs: Date.UTC(2025, 0, 2) });
    await takePort(one.url, expired);
    const caFile = join(one.dir, "trusted.pem");
    writeFileSync(caFile, expired.ca);
    await using client = connect({ urls: one.url, caFile, transport: "http", retries: 0 });
    await expect(client.kv.get("shop/env")).rejects.toThrow("CERT_HAS_EXPIRED");
    // The same client reads the file again.
    copyFileSync(one.env.DISTER_CA_FILE, caFile);
    expect(await client.kv.get("shop/env")).toBe("NAME=planted");
  });
});

describe.skipIf(!CAN_SWITCH_USER)("the files and processes of a node", () => {
  const plant = (directory: string, file: string, text: string) => {
    const code = `fs.mkdirSync(input.directory, { recursive: true }); fs.writeFileSync(input.path, input.text)`;
    return asOtherUser(code, { directory, path: join(directory, file), text }).ended;
  };

  test("init refuses a directory that another user has created first", async () => {
    const { one } = newSite();
    await plant(one.dir, "secret", "a secret that the other user knows");
    expect((await one.setUp("init")).err).toContain("belongs to another user");
    expect(readdirSync(one.dir)).toEqual(["secret"]);
  });

  test("disterd refuses a planted dister.json in the current directory, and warns about a planted data directory", async () => {
    const { site, one } = newSite();
    await plant(site.directory, "dister.json", "{}");
    await plant(one.dir, "file", "");
    const args = [DAEMON, "--RaftPort=0", "--ReplPort=0", "--ApiPort=0", `--SavePath=${one.dir}`];
    const [outcome] = await start(args, { cwd: site.directory }).prints(/cannot trust dister.json|node started/);
    expect(outcome).toBe("cannot trust dister.json");
    const node = start(args, { cwd: "/" });
    await node.prints(/node started/);
    expect(node.output).toContain("other users can change a path of the node");
  });

  test("another user can read no secret, even if the directory of the node is open", async () => {
    const { one } = newSite();
    mkdirSync(one.dir, { mode: 0o755 });
    await one.setUp("init");
    const code = `for (const file of input.files) try { fs.readFileSync(input.dir + "/" + file); console.log(file); } catch {}`;
    const { stdout } = await asOtherUser(code, { dir: one.dir, files: readdirSync(one.dir, { recursive: true }) })
      .ended;
    expect(stdout.trim().split("\n").sort()).toEqual(["dister.json", "node.pub"]);
  });

  test("the printed line of dister join keeps its token out of the arguments", async () => {
    const { site, one } = await newCluster();
    const two = site.add("two");
    onTestFinished(() => two.killLogged());
    const options = `--dir ${two.dir} --name two --base-port ${await freeBase()}`;
    const dister = `dister() { echo "arguments: $*"; "${process.execPath}" "${MAIN}" "$@" ${options}; }`;
    const { out: line } = await site.admin(one, "invite", "--role", "client");
    const { stdout, stderr } = await new Child(["bash", "-c", `${dister}; ${line}`]).ended;
    expect(stdout, stderr).toBe("arguments: join\ntwo has joined as a client\n");
  });
});
