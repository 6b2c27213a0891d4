import { createSocket } from "node:dgram";
import { once } from "node:events";
import { expect, test } from "vitest";
import { assertFreeConsulPorts, newConsulPorts } from "./consul-ports.ts";

test.each([
  ["no flag changes nothing", {}, { Consul: { port: 8510 } }, {}],
  ["--consul opens both ports", { consul: true }, { Dns: { port: 0 } }, { Consul: 8500, Dns: 8600 }],
  ["--consul keeps a port that is on", { consul: true }, { Consul: { port: 8510 } }, { Dns: 8600 }],
  ["a given port replaces the present one", { dnsPort: 8610 }, { Dns: { port: 8600 } }, { Dns: 8610 }],
  ["a repeated port is no change", { consulPort: 8510 }, { Consul: { port: 8510 } }, {}],
])("%s", (_name, flags, config, ports) => {
  expect(newConsulPorts(flags, config)).toEqual(ports);
});

test("a port that is in use only for UDP is refused for DNS", async () => {
  await using socket = createSocket("udp4");
  await once(socket.bind(0, "127.0.0.1"), "listening");
  const checking = assertFreeConsulPorts({ Dns: socket.address().port }, { nodePorts: [] });
  await expect(checking).rejects.toThrow(/for DNS \(EADDRINUSE\); nothing was changed\n.*--dns-port/);
});

test("a port that the node needs twice is refused", async () => {
  await expect(assertFreeConsulPorts({ Consul: 4168 }, { nodePorts: [4168] })).rejects.toThrow("something else");
  await expect(assertFreeConsulPorts({ Consul: 8600, Dns: 8600 }, { nodePorts: [] })).rejects.toThrow("something else");
});
