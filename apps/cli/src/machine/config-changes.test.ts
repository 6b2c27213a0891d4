import { expect, test } from "vitest";
import { type ConfigChanges, configChanges, portsFrom, type WrittenConfig } from "./config-changes.ts";

const OLD = "10.0.0.1";
const NEW = "10.0.0.9";
const serverAt = (host: string): WrittenConfig => ({ Ip: host, Listen: host, Api: { host, loopback: host === OLD } });
const MOVED = { Ip: NEW, Listen: NEW, "Api.host": NEW };

test.each<[string, WrittenConfig, ConfigChanges]>([
  ["a server that is there already", serverAt(NEW), {}],
  [
    "the first server",
    { ...serverAt(OLD), Tls: { issuers: [`${OLD}:4168`, `${OLD}:4178`] } },
    { ...MOVED, "Tls.issuers": [`${NEW}:4168`, `${OLD}:4178`] },
  ],
  [
    "a server with adapters",
    { ...serverAt(OLD), Consul: { host: OLD }, Dns: { host: OLD } },
    { ...MOVED, "Consul.host": NEW, "Dns.host": NEW },
  ],
  [
    "a server on loopback",
    { ...serverAt("127.0.0.1"), Dns: { host: "127.0.0.1" } },
    { ...MOVED, "Api.loopback": true },
  ],
  [
    "a server that has joined without an address",
    { Listen: "0.0.0.0", Api: { host: "0.0.0.0" } },
    { ...MOVED, "Api.loopback": true },
  ],
  ["a server that was opened to all addresses", { ...serverAt("0.0.0.0"), Ip: OLD }, { Ip: NEW }],
  ["a server behind a NAT", { ...serverAt(OLD), Ip: "192.0.2.1" }, { Listen: NEW, "Api.host": NEW }],
  ["a client node", { Role: "client", Ip: OLD }, { Ip: NEW }],
  ["a client node without an address", { Role: "client" }, { Ip: NEW }],
])("a new address changes only the settings that must follow, for %s", (_, config, changes) => {
  expect(configChanges(config, { address: NEW })).toEqual(changes);
});

test("ports change only if the command names other ports", () => {
  const config = { ...serverAt(OLD), Ports: portsFrom(5000), Tls: { issuers: [`${OLD}:5002`] } };
  expect(configChanges(config, {})).toEqual({});
  expect(configChanges(config, { basePort: 5000 })).toEqual({});
  expect(configChanges(config, { basePort: 4166 })).toEqual({ Ports: portsFrom(4166), "Tls.issuers": [`${OLD}:4168`] });
});

test("new servers are listed once, before the known servers", () => {
  const servers = [OLD, "fd00::9"].map((host) => ({ host, raft: 1, api: 7 }));
  expect(configChanges({ Peers: [`${OLD}:1`], Tls: { issuers: [`${OLD}:7`] } }, { servers })).toEqual({
    Peers: ["[fd00::9]:1", `${OLD}:1`],
    "Tls.issuers": ["[fd00::9]:7", `${OLD}:7`],
  });
});
