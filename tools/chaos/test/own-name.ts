// Registers checks of a name that /etc/hosts maps to loopback: at each kind of node, through each API, with and without the right
// `checks`. Exits with 0 if only the callers with the right reach the program.

import assert from "node:assert/strict";
import { connect } from "@dister/client";
import { until } from "@dister/testing/internal";
import { LAN_PORTS, type LanMachine, runOnLan } from "../src/lan.ts";

const { program: port } = LAN_PORTS;
const consulService = (name: string, address: string) => ({
  name,
  address,
  port,
  check: { http: `http://${address}:${port}/`, interval: "1s" },
});
type Request = readonly [method: string, target: string, body: unknown];
const CONSUL_REGISTER = `${LAN_PORTS.consul}/v1/agent/service/register`;
const WAYS: Record<string, (name: string, host: string) => Request> = {
  original: (name, host) => ["POST", `${LAN_PORTS.api}/service`, [{ name, type: "tcp", node: [{ host, port }] }]],
  service: (name, host) => [
    "POST",
    `${LAN_PORTS.api}/api/v1/batch/set-services?replace=true`,
    [{ name, instances: [{ host, port }] }],
  ],
  instance: (name, host) => [
    "POST",
    `${LAN_PORTS.api}/api/v1/batch/set-services`,
    [{ name, instances: [{ host, port, checks: [{ type: "http", url: "/" }] }] }],
  ],
  consul: (name, host) => ["PUT", CONSUL_REGISTER, consulService(name, host)],
};

/** Sends a request from a machine to its own node. */
async function send(machine: LanMachine, token: string, [method, target, body]: Request): Promise<void> {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const init = JSON.stringify({ method, headers, body: JSON.stringify(body) });
  const script = `fetch("http://127.0.0.1:${target}", ${init}).then(async (reply) => console.log(reply.status, await reply.text()))`;
  assert.match((await machine.run([process.execPath, "--eval", script]).ended).stdout, /^200/);
}

await runOnLan({ servers: 2, clients: 1 }, async ({ servers, clients }) => {
  const machines = [...servers, ...clients];
  const hostsOf = ({ name }: LanMachine) => [`${name}.invalid`, `Debian-${name}.invalid`];
  for (const machine of machines) {
    const [plain, debian] = hostsOf(machine);
    machine.write("hosts", `127.0.0.1 localhost ${plain}\n127.0.1.1\t${debian} # a comment\n`);
    await machine.startProgram();
  }
  await Promise.all(servers.map((server) => server.startNode()));
  const bootstrap = `fetch("http://127.0.0.1:${LAN_PORTS.api}/api/v1/tokens/bootstrap", { method: "POST" }).then((reply) => reply.text()).then(console.log)`;
  const token = JSON.parse((await servers[0]!.run([process.execPath, "--eval", bootstrap]).ended).stdout).secret;
  const root = connect({ urls: servers[0]!.api, token, insecure: true });
  const allowed = (await root.tokens.create({ name: "allowed", rules: ["service:write", "checks"] })).secret;
  const denied = (await root.tokens.create({ name: "denied", rules: ["service:write"] })).secret;
  clients[0]!.write("services/file.json", { service: consulService("file", hostsOf(clients[0]!)[0]!) });
  await clients[0]!.startNode({ Agent: { directory: "/mnt/services", token } });

  const expected: Record<string, string> = { file: "passing" };
  for (const machine of machines) {
    for (const [at, host] of hostsOf(machine).entries()) {
      for (const [way, request] of Object.entries(WAYS)) {
        const name = `${machine.name}-${at}-${way}`;
        await send(machine, allowed, request(name, host));
        await send(machine, denied, request(`${name}-denied`, host));
        Object.assign(expected, { [name]: "passing", [`${name}-denied`]: "address refused" });
      }
      // Consul's API keeps the earlier checks of an instance. They must neither gain nor lose the right of their own caller.
      const name = `${machine.name}-${at}-consul`;
      await send(machine, allowed, [
        "PUT",
        CONSUL_REGISTER,
        { name: `${name}-denied`, address: host, port, tags: ["a"] },
      ]);
      const maintenance = `${LAN_PORTS.consul}/v1/agent/service/maintenance/${name}?enable=true&reason=a`;
      await send(machine, denied, ["PUT", maintenance, undefined]);
    }
  }
  const found: Record<string, string> = {};
  for (const name of Object.keys(expected)) {
    const { state, output } = await until(async () => {
      const [instance] = (await root.services.checks(name)).instances;
      return instance?.checks[0]?.observers.find((one) => !one.output.startsWith("timed out"));
    }, name);
    found[name] = state === "passing" ? state : output;
  }
  assert.deepEqual(found, expected);
});
