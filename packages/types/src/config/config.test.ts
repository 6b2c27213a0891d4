import { describe, expect, it } from "vitest";
import { parseOrThrow } from "../schema/problem.ts";
import { CONFIG_DEFAULTS, ConfigSchema } from "./config.ts";

const read = (config: object): unknown => parseOrThrow(ConfigSchema, config, "configuration");

describe("the configuration", () => {
  it("the configuration has these defaults", () => {
    expect(CONFIG_DEFAULTS).toEqual({
      Group: "default.group.dister",
      Name: "",
      Meta: {},
      PreferZone: false,
      Ip: "",
      Listen: "127.0.0.1",
      Role: 0,
      SavePath: "./",
      LogPath: "",
      LogLevel: "info",
      MinNode: 0,
      Scan: false,
      Peers: [],
      Ports: { raft: 4166, repl: 4167, api: 4168 },
      Api: { host: "127.0.0.1", loopback: false, hosts: [], origins: [], insecure: false },
      Secret: "",
      SecretFile: "",
      FormerSecretFile: "",
      ClientSecret: "",
      ClientSecretFile: "",
      Insecure: false,
      Tls: { cert: "", key: "", ca: "", strictHosts: false, issuers: [], fallbackFile: "" },
      Election: { heartbeatMs: 100, timeoutMs: 1000 },
      Cleanup: { deadAfterMs: 0, minVoters: 3 },
      Checks: { custom: "off", targets: [], ca: "", observers: 1, dampingMs: 5_000 },
      State: { bytesMax: 0 },
      Cache: { bytes: 67_108_864 },
      Backups: { directory: "", everyMs: 86_400_000, keep: 30 },
      Agent: { token: "", tokenFile: "", defaultTokenFile: "", leaseMs: 15_000, directory: "" },
      Datacenter: "dc1",
      Consul: { port: 0, host: "127.0.0.1", legacyGet: false },
      Dns: {
        port: 0,
        host: "127.0.0.1",
        domains: ["consul", "dister"],
        ttls: [],
        udpBytesMax: 0,
        addressesMax: 0,
        plainWeights: false,
      },
    });
    expect(Object.isFrozen(CONFIG_DEFAULTS)).toBe(true);
  });

  it("the default configuration is unchanged when it is parsed again", () => {
    expect(read(CONFIG_DEFAULTS)).toEqual(CONFIG_DEFAULTS);
  });

  it("the configuration fills in omitted parts and treats an empty text of the original as the default", () => {
    expect(read({ Ports: { api: 9 }, Group: "", SavePath: "", Listen: "", Role: "monitor" })).toEqual({
      ...CONFIG_DEFAULTS,
      Ports: { raft: 4166, repl: 4167, api: 9 },
      Role: 2,
    });
  });

  it.each<[object, string]>([
    [{ MinNode: -1 }, "invalid MinNode: got -1, expected number to be >=0"],
    [{ MinNode: "2" }, 'invalid MinNode: got "2", expected number'],
    [{ Role: 3 }, "invalid Role: got 3, expected 0, 1, 2, server, client or monitor"],
    [{ Role: "leader" }, 'invalid Role: got "leader", expected 0, 1, 2, server, client or monitor'],
    [{ Ports: { raft: 4167 } }, "invalid Ports: got an object, expected three different ports"],
    [{ Ports: { raft: -1 } }, "invalid Ports.raft: got -1, expected number to be >=0"],
    [{ Ports: { http: 1 } }, "invalid Ports.http: got 1, expected a known field"],
    [{ Election: { heartbeatMs: 400 } }, "invalid Election.timeoutMs: got nothing, expected at least three heartbeats"],
    [{ Peers: "host" }, 'invalid Peers: got "host", expected array'],
    [{ Peers: [""] }, 'invalid Peers.0: got "", expected string to have >=1 characters'],
    [{ Secret: 5 }, "invalid Secret: got [redacted], expected a string or an array of strings"],
    [{ Secret: [] }, "invalid Secret: got [redacted], expected array to have >=1 items"],
    [{ Secret: ["a", ""] }, "invalid Secret.1: got [redacted], expected string to have >=1 characters"],
    [
      { Tls: { cert: "a" } },
      "invalid Tls.key: got nothing, expected the path of a PEM file: Tls needs cert, key and ca",
    ],
    [{ Tls: { cert: "a", key: "b" } }, "invalid Tls.ca: got nothing, expected the path of a PEM file"],
    [{ Tls: { strictHosts: true } }, "invalid Tls.cert: got nothing, expected the path of a PEM file"],
    [{ Tls: { rejectUnauthorized: false } }, "invalid Tls.rejectUnauthorized: got false, expected a known field"],
    [{ Minnode: 1 }, "invalid Minnode: got 1, expected a known field"],
  ])("the configuration %j is rejected in one line that names the key", (config, message) => {
    expect(() => read(config)).toThrow(message);
  });

  it("Checks.targets accepts networks, addresses, and names", () => {
    const targets = (value: unknown) => read({ Checks: { targets: value } });
    const list = ["10.0.0.0/8", "fd00::/8", "192.0.2.7", "::1", "db-1.prod.example", "localhost"];
    expect(targets(list)).toMatchObject({ Checks: { targets: list } });
    for (const refused of ["10.0.0.0/33", "10.0.0", "10.0.0.256", "http://h", "a b", "*", "", "h:80", "[::1]", 5]) {
      expect(() => targets([refused])).toThrow(/^invalid Checks\.targets\.0: got .*host name$/);
    }
  });

  it("Checks.custom accepts absolute paths as a list or separated by commas (X10)", () => {
    const custom = (value: unknown): unknown =>
      (read({ Checks: { custom: value } }) as typeof CONFIG_DEFAULTS).Checks.custom;
    expect(custom("off")).toBe("off");
    expect(custom(["/a/b", "/c d"])).toEqual(["/a/b", "/c d"]);
    expect(custom("/a/b, /c")).toEqual(["/a/b", "/c"]);
    expect(custom("C:\\a.exe, d:/b.exe")).toEqual(["C:\\a.exe", "d:/b.exe"]);
    for (const refused of ["on", "*", "C:a", "check", "/a,b", [], ["off", "/a"], ["./a"], [""], true, ["/a\u0000b"]]) {
      expect(() => custom(refused)).toThrow(/^invalid Checks\.custom.*: got .*absolute paths of executables$/);
    }
  });
});
