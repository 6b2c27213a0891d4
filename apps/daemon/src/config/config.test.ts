import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDisterError } from "@dister/types";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { afterAll, describe, expect, it } from "vitest";
import { parseCommandLine } from "./command-line.ts";
import { loadConfig, unknownVariables } from "./config.ts";

const directory = mkdtempSync(join(tmpdir(), "dister-config-"));
afterAll(() => rmSync(directory, { recursive: true }));

function load(text: string, argv: readonly string[] = [], env: Record<string, string> = {}) {
  const cfg = join(directory, "dister.json");
  writeFileSync(cfg, text);
  return loadConfig({ cfg, env, flags: parseCommandLine(argv).config });
}

function refusal(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (isDisterError(error, "DISTER_ERR_CONFIG")) return error.message;
    throw error;
  }
  throw new Error("not rejected");
}

/** The configuration file of the original system: all keys, with empty values for defaults, and comments. */
const ORIGINAL = `{
    "Group"    : "",    // (optional) name of the cluster
    "SavePath" : "",    // (optional) data directory
    "Name"     : "",
    "Ip"       : "",
    "Scan"     : false,
    "LogPath"  : "",
    "MinNode"  : 2,     // at least so many nodes
    "Role"     : 0,     // 0: server
                        // 1: client
    "Peers"    : []
}`;

describe("the configuration", () => {
  it("loads the file of the original system with its defaults", () => {
    expect(load(ORIGINAL)).toEqual({ ...CONFIG_DEFAULTS, MinNode: 2 });
    expect(CONFIG_DEFAULTS).toMatchObject({ Group: "default.group.dister", SavePath: "./", Role: 0 });
    expect(CONFIG_DEFAULTS.Ports).toEqual({ raft: 4166, repl: 4167, api: 4168 });
  });

  it("accepts keys in any case, comments, and trailing commas", () => {
    const config = load('{ "GROUP": "g", "minnode": 3, /* here */ "ports": { "RAFT": 5000 }, }');
    expect(config).toMatchObject({ Group: "g", MinNode: 3, Ports: { raft: 5000, repl: 4167, api: 4168 } });
  });

  it("accepts durations with units in keys for milliseconds, and in no others", () => {
    const config = load('{ "Cleanup": { "deadAfterMs": "3d" } }', ["--TimeoutMs=1.5s", "--HeartbeatMs=50"]);
    expect(config).toMatchObject({
      Cleanup: { deadAfterMs: 259_200_000 },
      Election: { timeoutMs: 1_500, heartbeatMs: 50 },
    });
    expect(refusal(() => load('{ "MinNode": "3ms" }'))).toContain("MinNode");
  });

  it("gives precedence to the environment over the file, and to flags over both", () => {
    const env = {
      DISTER_GROUP: "env",
      DISTER_MINNODE: "5",
      DISTER_PORTS_RAFT: "6000",
      DISTER_PEERS: "localhost,127.0.0.2:1",
      PATH: "x",
    };
    const config = load('{ "Group": "file", "Name": "file" }', ["--Group=flag", "--RaftPort", "7000"], env);
    expect(config).toMatchObject({ Group: "flag", Name: "file", MinNode: 5 });
    expect(config.Peers).toEqual(["localhost", "127.0.0.2:1"]);
    expect(config.Ports.raft).toBe(7000);
  });

  it("reads an empty text as the default, and converts text to numbers, booleans, and lists", () => {
    const empty = Object.fromEntries(Object.keys(CONFIG_DEFAULTS).map((key) => [key, ""]));
    expect(load(JSON.stringify(empty))).toEqual(CONFIG_DEFAULTS);
    expect(load('{ "Role": "2", "MinNode": "3", "Insecure": "true", "Peers": "localhost,127.0.0.2" }')).toMatchObject({
      Role: 2,
      MinNode: 3,
      Insecure: true,
      Peers: ["localhost", "127.0.0.2"],
    });
    expect(load("{}", ["--MinNode="], { DISTER_ROLE: "" })).toEqual(CONFIG_DEFAULTS);
  });

  it("reads the options of health checks from the file, the environment, and flags", () => {
    const file = '{ "Checks": { "observers": 3 } }';
    expect(load(file).Checks).toEqual({ custom: "off", targets: [], ca: "", observers: 3, dampingMs: 5_000 });
    expect(load(file, [], { DISTER_CHECKS_OBSERVERS: "5", DISTER_CHECKS_DAMPINGMS: "0" }).Checks).toMatchObject({
      observers: 5,
      dampingMs: 0,
    });
    expect(load(file, ["--ChecksObservers=1", "--ChecksDampingMs", "250"]).Checks).toMatchObject({
      observers: 1,
      dampingMs: 250,
    });
  });

  it("ignores the variables that Kubernetes sets for a service named dister", () => {
    const env = { DISTER_SERVICE_HOST: "10.0.0.1", DISTER_PORT: "tcp://10.0.0.1:4168", DISTER_PORT_4168_TCP: "x" };
    expect(load("{}", [], env)).toEqual(CONFIG_DEFAULTS);
  });

  it("ignores and lists environment variables that set no key", () => {
    const env = {
      DISTER_BIN: "/usr/bin/disterd",
      DISTER_GROUP_NAME: "x",
      DISTER_PORTS: "1,2,3",
      DISTER_API_PORT: "tcp://10.0.0.1:4168",
      DISTER_URL: "http://127.0.0.1:4168",
      DISTER_: "",
      OTHER: "x",
    };
    expect(load("{}", [], env)).toEqual(CONFIG_DEFAULTS);
    const unknown = ["DISTER_BIN", "DISTER_GROUP_NAME", "DISTER_PORTS", "DISTER_API_PORT", "DISTER_"];
    expect(unknownVariables(env)).toEqual(unknown);
    expect(unknownVariables({ DISTER_GROUP: "x", DISTER_PORTS_API: "1" })).toEqual([]);
  });

  it.each([
    ["DISTER_GRUOP", "DISTER_GROUP"],
    ["DISTER_SECRT", "DISTER_SECRET"],
    ["DISTER_SECRET_FILE", "DISTER_SECRETFILE"],
  ])("refuses the variable %s, which is meant as %s", (variable, meant) => {
    expect(() => load("{}", [], { [variable]: "x" })).toThrow(`Did you mean ${meant}?`);
  });

  it("accepts roles as names and numbers", () => {
    expect(load('{ "Role": "monitor" }').Role).toBe(2);
    expect(load("{}", ["--Role=server"]).Role).toBe(0);
    expect(load("{}", ["--role=2"]).Role).toBe(2);
  });
});

describe("an invalid configuration is rejected with a one-line message that names the key", () => {
  const rows: [what: string, run: () => unknown, ...parts: string[]][] = [
    ["a typo", () => load('{ "Gruop": "x" }'), "Gruop", "Group"],
    ["a typo in a nested key", () => load('{ "Ports": { "rafft": 1 } }'), "Ports.rafft", "Ports.raft"],
    ["an unknown key", () => load('{ "Colour": "red" }'), "Colour", "Group, Name"],
    ["a wrong type", () => load('{ "MinNode": "three" }'), "MinNode", '"three"'],
    ["a wrong element", () => load('{ "Peers": ["a", 5] }'), "Peers.1", "5"],
    ["a port out of range", () => load('{ "Ports": { "api": 70000 } }'), "Ports.api", "70000"],
    ["a duplicate port", () => load('{ "Ports": { "api": 4166 } }'), "Ports", "three different ports"],
    [
      "a short election timeout",
      () => load('{ "Election": { "heartbeatMs": 100, "timeoutMs": 200 } }'),
      "Election.timeoutMs",
      "heartbeats",
    ],
    ["invalid JSON", () => load('{ "Group": '), "dister.json", "line 1"],
    ["a list", () => load("[]"), "dister.json", "expected an object"],
    [
      "a missing file",
      () => loadConfig({ cfg: join(directory, "none"), env: {}, flags: new Map() }),
      "--cfg",
      "ENOENT",
    ],
    ["an unknown flag", () => parseCommandLine(["--MinNodes=3"]), "--MinNodes", "--minnode"],
    ["a flag without a value", () => parseCommandLine(["--Group"]), "--Group", "a value"],
    ["an unknown command", () => parseCommandLine(["start"]), "start", "--key=value"],
    ["a variable of the wrong type", () => load("{}", [], { DISTER_MINNODE: "x" }), "MinNode", '"x"'],
    ["no observer", () => load('{ "Checks": { "observers": 0 } }'), "Checks.observers", "0"],
    ["a fraction of an observer", () => load("{}", ["--ChecksObservers=1.5"]), "Checks.observers", "1.5"],
    ["a negative damping time", () => load("{}", [], { DISTER_CHECKS_DAMPINGMS: "-1" }), "Checks.dampingMs", "-1"],
    ["an invalid number in a flag", () => load("{}", ["--MinNode=2abc"]), "MinNode", '"2abc"'],
    ["an unknown role", () => load('{ "Role": 7 }'), "Role", "7"],
    [
      "a scan by an unreachable node",
      () => load('{ "Scan": true, "Listen": "127.0.0.1" }'),
      "Scan",
      "Listen is 127.0.0.1",
    ],
    [
      "remote peers for an unreachable node",
      () => load('{ "Peers": ["10.0.0.1"] }'),
      "Listen is 127.0.0.1",
      "Peers has 10.0.0.1",
    ],
    [
      "IPv6 peers for a node that listens on IPv4",
      () => load('{ "Peers": ["fd00::2", "[fd00::3]:5166"], "Listen": "0.0.0.0", "Insecure": true }'),
      "Listen is the IPv4 address 0.0.0.0",
      "::",
    ],
    [
      "peer ports open to the network",
      () => load('{ "Listen": "0.0.0.0" }'),
      ...["Listen is 0.0.0.0", "Secret", "Tls", "Insecure: true"],
    ],
    ["a client node without a server address", () => load('{ "Role": 1 }'), "Peers", "List at least one server"],
  ];
  it.each(rows)("%s", (_what, run, ...parts) => {
    const message = refusal(run);
    expect(message).not.toContain("\n");
    for (const part of parts) expect(message).toContain(part);
  });

  it("an invalid secret, without its value", () => {
    expect(refusal(() => load('{ "Secret": 12345 }'))).not.toContain("12345");
  });
});

describe("peer ports beyond loopback", () => {
  it.each([
    '"Secret": "a long and random text"',
    '"SecretFile": "/etc/dister/secret"',
    '"Tls": { "cert": "a", "key": "b", "ca": "c" }',
    '"Insecure": true',
  ])("are allowed with %s", (key) => {
    const config = load(`{ "Listen": "0.0.0.0", "Peers": ["10.0.0.1", "node2"], ${key} }`);
    expect(config.Listen).toBe("0.0.0.0");
  });

  it("are not required on a client node", () => {
    expect(load('{ "Role": "client", "Peers": ["10.0.0.1"] }').Listen).toBe("127.0.0.1");
    expect(load('{ "Role": "client", "Scan": true }').Listen).toBe("127.0.0.1");
  });
});
