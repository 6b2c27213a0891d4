// DNS as programs use it: through glibc and dnsmasq, from another machine, at a node with several addresses. Each machine is a
// network namespace with its own /etc/resolv.conf.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child, until } from "@dister/testing/internal";
import { describe, expect, onTestFinished, test } from "vitest";

const DAEMON = join(import.meta.dirname, "../bin/disterd.js");
const UNSHARE = ["unshare", "--net", "--mount"];
const PROGRAMS = "dnsmasq --version && getent --version && ip -V && ss -V && curl --version";
const canRun = spawnSync("sh", ["-c", `${UNSHARE.join(" ")} true && ${PROGRAMS}`]).status === 0;

const NODE_IPV4 = ["10.77.0.1", "10.77.0.2"];
const NODE_IPV6 = ["fd77::1", "fd77::2"];
/** The machine of the programs, on which dnsmasq runs too. It is also the resolver of the node. */
const CALLER = "10.77.0.20";
/** Packets to this address are lost. */
const SILENT = "10.77.0.99";
const RESOLVERS = [
  ["the node", NODE_IPV4[0]!],
  ["dnsmasq", CALLER],
] as const;

function start(command: readonly string[]): Child {
  const child = new Child(command);
  onTestFinished(async () => void (await child.signal("SIGKILL")));
  return child;
}

async function newMachine() {
  const directory = mkdtempSync(join(tmpdir(), "dister-resolvers-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, "resolv.conf");
  const useResolver = (address: string, search = ".") =>
    writeFileSync(file, `nameserver ${address}\nsearch ${search}\noptions timeout:20 attempts:1\n`);
  useResolver(CALLER);
  const boot = `mount --bind ${file} /etc/resolv.conf; ip link set lo up; echo booted; exec sleep infinity`;
  const keeper = start([...UNSHARE, "sh", "-ec", boot]);
  await keeper.prints(/booted/);
  const enter = ["nsenter", "--net", "--mount", `--target=${keeper.pid}`];
  const run = async (...lines: string[]): Promise<string> => {
    const { code, stdout, stderr } = await start([...enter, "sh", "-ec", lines.join("\n")]).ended;
    expect(code, stderr).toBe(0);
    return stdout.trim();
  };
  return {
    directory,
    pid: keeper.pid,
    useResolver,
    run,
    start: (...command: string[]) => start([...enter, ...command]),
  };
}

async function newNetwork() {
  const [node, caller] = [await newMachine(), await newMachine()];
  await node.run(
    `ip link add eth0 type veth peer name eth0 netns ${caller.pid}`,
    ...NODE_IPV4.map((address) => `ip address add ${address}/24 dev eth0`),
    ...NODE_IPV6.map((address) => `ip address add ${address}/64 dev eth0 nodad`),
    "ip link set eth0 up",
  );
  await caller.run(
    `ip address add ${CALLER}/24 dev eth0`,
    "ip address add fd77::20/64 dev eth0 nodad",
    "ip link set eth0 up",
    `ip neighbor add ${SILENT} lladdr 02:00:00:00:00:99 dev eth0`,
  );
  const rules = [`--server=/dister/${NODE_IPV4[1]}`, `--server=/hanging.invalid/${SILENT}`];
  const hosts = ["--address=/sound.invalid/10.77.0.50", "--local=/sound.invalid/"];
  await caller
    .start("dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", ...rules, ...hosts)
    .prints(/started/);
  await until(async () => (await node.run("ip link show eth0")).includes("state UP"));
  return { node, caller };
}

async function open(dns: { host?: string; addressesMax?: number } = {}) {
  const { node, caller } = await newNetwork();
  const file = join(node.directory, "dister.json");
  const Dns = { host: "0.0.0.0", port: 53, ...dns };
  writeFileSync(file, JSON.stringify({ MinNode: 1, Listen: "127.0.0.1", SavePath: node.directory, Dns }));
  await node.start(process.execPath, DAEMON, "--cfg", file).prints(/adapter listening/);
  const curl = "curl --silent --show-error --fail --noproxy '*' http://127.0.0.1:4168";
  await until(() => node.run(`${curl}/health/ready || true`));
  const put = (path: string, body: object) =>
    node.run(`${curl}${path} -X PUT -H 'Content-Type: application/json' -d '${JSON.stringify(body)}'`);
  return {
    node,
    caller,
    put,
    /** @param weights - by host. */
    register: (name: string, weights: Record<string, number>) => {
      const hosts = Object.entries(weights);
      return put(`/api/v1/services/${name}?replace=true`, {
        instances: hosts.map(([host, weight]) => ({ id: host, host, port: 80, weight, checks: [] })),
      });
    },
    /** Returns the addresses in the order in which `getaddrinfo` gives them to a program. */
    resolve: async (service: string): Promise<string[]> => {
      const output = await caller.run(`getent ahosts ${service}.service.dister. || true`);
      return output.split("\n").flatMap((line) => (line.includes("STREAM") ? line.split(" ", 1) : []));
    },
  };
}

describe.skipIf(!canRun).each(RESOLVERS)("glibc that asks %s", (_name, resolver) => {
  test.each([
    ["sorts the nearest address first, whatever its weight", 0, [100, 100]],
    ["follows the weights with Dns.addressesMax 1", 1, [0, 10]],
  ] as const)("%s", async (_title, addressesMax, [least, most]) => {
    const { caller, register, resolve } = await open({ addressesMax });
    caller.useResolver(resolver);
    await register("web", { "10.77.0.21": 1, "10.77.0.70": 100, "10.77.0.140": 100 });
    const firsts: string[] = [];
    for (let round = 0; round < 100; round++) firsts.push(...(await resolve("web")).slice(0, 1));
    expect(firsts).toHaveLength(100);
    const nearestCount = firsts.filter((address) => address === "10.77.0.21").length;
    expect(nearestCount).toBeGreaterThanOrEqual(least);
    expect(nearestCount).toBeLessThanOrEqual(most);
    if (addressesMax === 1) expect(firsts).toEqual(expect.arrayContaining(["10.77.0.70", "10.77.0.140"]));
  });

  test("sees each change at once, and gets both families, aliases, and answers that need TCP", async () => {
    const { caller, register, resolve, put } = await open();
    caller.useResolver(resolver);
    expect(await resolve("web")).toEqual([]);
    await register("web", { "10.77.0.21": 1, "fd77::21": 1 });
    expect((await resolve("web")).sort()).toEqual(["10.77.0.21", "fd77::21"]);
    await put("/api/v1/services/web/instances/fd77::21/mode", { mode: "draining" });
    await register("alias", { "web.service.dister": 1 });
    expect([await resolve("web"), await resolve("alias")]).toEqual([["10.77.0.21"], ["10.77.0.21"]]);
    await register("large", Object.fromEntries(Array.from({ length: 100 }, (_, n) => [`10.77.0.${100 + n}`, 1])));
    expect(await resolve("large")).toHaveLength(100);
  });

  test("gets the addresses of host names while the names of two other services hang", async () => {
    const { caller, register, resolve } = await open();
    caller.useResolver(resolver);
    for (const name of ["a", "b"]) {
      await register(name, Object.fromEntries([1, 2, 3].map((n) => [`${name}${n}.hanging.invalid`, 1])));
      expect(await resolve(name)).toEqual([]);
    }
    for (let n = 0; n < 10; n++) {
      await register(`web${n}`, { [`web${n}.sound.invalid`]: 1 });
      expect(await resolve(`web${n}`)).toEqual(["10.77.0.50"]);
    }
  });
});

test.skipIf(!canRun).each([
  ["0.0.0.0", NODE_IPV4],
  ["::", [...NODE_IPV4, ...NODE_IPV6]],
])("a node on %s answers at each address of its machine, also at a floating address", async (host, addresses) => {
  const { node, caller, register, resolve } = await open({ host });
  const expectAnswerAt = async (address: string) => {
    caller.useResolver(address);
    expect(await resolve("web"), address).toEqual(["10.77.0.21"]);
  };
  const floating = "10.77.0.3";
  const sockets = () => node.run("ss --udp --listening --numeric");
  await register("web", { "10.77.0.21": 1 });
  for (const address of addresses) await expectAnswerAt(address);
  await node.run(`ip address add ${floating}/32 dev eth0`);
  await expect.poll(sockets).toContain(`${floating}:53`);
  await expectAnswerAt(floating);
  await node.run(`ip address del ${floating}/32 dev eth0`);
  await expect.poll(sockets).not.toContain(`${floating}:53`);
});

test.skipIf(!canRun)("in a cluster with tokens, glibc finds a host behind our domain in its search list", async () => {
  const { node, caller, register } = await open();
  await register("web", { "10.77.0.21": 1 });
  await node.run("curl --silent --fail --noproxy '*' -X POST http://127.0.0.1:4168/api/v1/tokens/bootstrap");
  caller.useResolver(CALLER, "service.dister node.dister sound.invalid");
  for (const name of ["mail", "web"]) expect(await caller.run(`getent ahosts ${name}`)).toMatch(/^10\.77\.0\.50 /);
});
