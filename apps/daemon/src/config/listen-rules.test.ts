import { type LogFields, type Logger, NO_LOGGER } from "@dister/types";
import { CONFIG_DEFAULTS, ConfigSchema } from "@dister/types/internal/schemas";
import { expect, it } from "vitest";
import {
  advertisedIp,
  assertApiSecured,
  assertReachable,
  assertUsableIp,
  dialsUnencrypted,
  reachableAddresses,
  warnIfNoIpv4,
} from "./listen-rules.ts";

it("a Listen address that peers cannot reach is rejected, with a suggestion of the same IP version", () => {
  const refusal = (peer: string) => () => assertReachable({ ...CONFIG_DEFAULTS, Peers: ["localhost", peer] });
  expect(refusal("10.0.0.2")).toThrow(
    /^Peers has 10\.0\.0\.2, .* Listen is 127\.0\.0\.1\. .* such as 0\.0\.0\.0, and set Secret or Tls$/,
  );
  expect(refusal("[fd00::2]:5166")).toThrow(/^Peers has fd00::2, .* such as ::, /);
  expect(refusal("node2")).toThrow(/^Peers has node2, /);
  expect(refusal("127.0.0.2:5166")).not.toThrow();
});

it("a node that listens on IPv4 logs a warning on a machine with only IPv6", () => {
  const loopback = { address: "127.0.0.1", prefixLength: 8, internal: true };
  const ipv6 = { address: "fd00::1", prefixLength: 64, internal: false };
  const ipv4 = { address: "10.0.0.1", prefixLength: 24, internal: false };
  const warnings = (Listen: string, ...interfaces: (typeof ipv6)[]): (LogFields | undefined)[] => {
    const seen: (LogFields | undefined)[] = [];
    const logger: Logger = { ...NO_LOGGER, warn: (_message, fields) => void seen.push(fields) };
    warnIfNoIpv4({ ...CONFIG_DEFAULTS, Listen }, { interfaces: () => interfaces }, logger);
    return seen;
  };
  expect(warnings("0.0.0.0", loopback, ipv6)).toEqual([{ Listen: "0.0.0.0", allowed: "::" }]);
  expect(warnings("0.0.0.0", loopback, ipv6, ipv4)).toEqual([]);
  // Without other addresses, the network may not be up yet.
  expect(warnings("0.0.0.0", loopback)).toEqual([]);
  expect(warnings("::", loopback, ipv6)).toEqual([]);
});

const Tls = { ...CONFIG_DEFAULTS.Tls, cert: "node.pem" };

it("an API beyond loopback needs Tls or Insecure", () => {
  const open = { ...CONFIG_DEFAULTS, Api: { ...CONFIG_DEFAULTS.Api, host: "0.0.0.0" } };
  expect(() => assertApiSecured(open)).toThrow("Api.host is 0.0.0.0, so other machines could use the API without TLS");
  for (const more of [{ Tls }, { Insecure: true }]) expect(() => assertApiSecured({ ...open, ...more })).not.toThrow();
});

it("connections to other machines are unencrypted until a node dials with TLS", () => {
  const remote = { ...CONFIG_DEFAULTS, Peers: ["server.invalid"] };
  const configs = [remote, { ...remote, Tls }, CONFIG_DEFAULTS];
  expect(configs.map(dialsUnencrypted)).toEqual([true, false, false]);
});

it.each<[object, string]>([
  [{ Listen: "127.0.0.2" }, "127.0.0.2"],
  [{ Listen: "127.0.0.2", Ip: "127.0.0.3" }, "127.0.0.3"],
  [{ Listen: "::" }, ""],
  [{ Listen: "::0" }, ""],
  [{ Listen: "127.0.0.2", Role: "client" }, ""],
  [{}, ""],
])("a node with %j gives its peers the address %j", (config, ip) => {
  expect(advertisedIp(ConfigSchema.parse(config))).toBe(ip);
});

it.each<[string, string[], string[]]>([
  ["127.0.0.1", ["10.0.0.1"], []],
  ["0.0.0.0", ["10.0.0.1", "172.17.0.1"], ["10.0.0.1", "172.17.0.1"]],
  ["10.0.0.1", ["10.0.0.1", "172.17.0.1"], ["10.0.0.1"]],
  ["server.invalid", ["10.0.0.1"], ["10.0.0.1"]],
  ["0.0.0.0", ["fd00::1"], []],
  ["::", ["fd00::1", "10.0.0.1"], ["10.0.0.1"]],
  ["::", ["fe80::1", "fd00::1"], ["fd00::1"]],
])("a node that listens on %s at a machine with %j is reached at %j", (Listen, addresses, reached) => {
  const interfaces = () =>
    ["127.0.0.1", ...addresses].map((address, at) => ({ address, prefixLength: 24, internal: at === 0 }));
  expect(reachableAddresses({ ...CONFIG_DEFAULTS, Listen }, { interfaces })).toEqual(reached);
});

it.each<object>([
  { Ip: "0.0.0.0" },
  { Ip: "::", Role: "client" },
  { Agent: { directory: "services" }, Dns: { host: "0.0.0.0", port: 8600 } },
  { Agent: { directory: "services" }, Consul: { host: "0.0.0.0", port: 8500 } },
  { Agent: { directory: "services" }, Api: { host: "0.0.0.0" } },
])("a node with %j needs the address of its machine in Ip", (config) => {
  expect(() => assertUsableIp(ConfigSchema.parse(config))).toThrow("Set Ip to the address");
  expect(() => assertUsableIp(ConfigSchema.parse({ ...config, Ip: "10.0.0.1" }))).not.toThrow();
});
