import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { createNode, loadConfig, type RunningNode } from "@dister/daemon";
import { reservePorts } from "@dister/daemon/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { isInstalled, outcomeOf, start as startProgram } from "../programs.ts";

const ANY_PORTS = { raft: 0, repl: 0, api: 0 };
const directory = fileURLToPath(new URL("../../../../examples/operations/", import.meta.url));
const docs = fileURLToPath(new URL("../../../../docs/reference/", import.meta.url));
const text = (name: string): string => readFileSync(join(directory, name), "utf8");

let temporary: string;
beforeAll(() => {
  temporary = mkdtempSync(join(tmpdir(), "dister-operations-"));
});
afterAll(() => rmSync(temporary, { recursive: true }));

it("every file is listed in the README", () => {
  const listed = [...readFileSync(join(directory, "../README.md"), "utf8").matchAll(/`operations\/([\w.-]+)` *\|/g)];
  expect(new Set(listed.map(([, file]) => file))).toEqual(new Set(readdirSync(directory)));
});

describe.skipIf(!isInstalled("systemd-analyze"))("disterd.service", () => {
  const unit = (): string => {
    // Whether the program is there is not what is checked.
    const path = join(temporary, "disterd.service");
    writeFileSync(path, text("disterd.service").replace("/usr/local/bin/node", process.execPath));
    return path;
  };

  it("is valid for systemd, without a warning", async () => {
    expect(await outcomeOf("systemd-analyze", ["verify", unit()])).toEqual({ code: 0, output: "" });
  });

  it("exposes little", async () => {
    const { output } = await outcomeOf("systemd-analyze", ["security", "--offline=yes", "--no-pager", unit()]);
    const exposure = Number(/exposure level for \S+: (\d+\.\d+)/.exec(output)?.[1]);
    expect(exposure).toBeLessThan(2);
  });
});

type Environment = Record<string, string>;

/** What Compose makes of the file: anchors are the reader's, the secret is given by the operator. */
function composed(): Record<string, { environment: Environment; volumes: string[]; ports: string[] }> {
  const filled = text("compose.yaml").replace(/\$\{DISTER_SECRET:\?[^}]*\}/, "a-long-random-text");
  return (parse(filled, { merge: true }) as { services: ReturnType<typeof composed> }).services;
}

function imageEnvironment(): Environment {
  const block = /^ENV ((?:.*\\\n)*.*)$/m.exec(text("Containerfile"))![1]!;
  return Object.fromEntries(block.split(/\s*\\\n\s*/).map((pair) => pair.split("=") as [string, string]));
}

interface Pod {
  readonly terminationGracePeriodSeconds: number;
  readonly enableServiceLinks: boolean;
  readonly containers: {
    readonly env: { readonly name: string; readonly value?: string; readonly valueFrom?: object }[];
    readonly volumeMounts: { readonly mountPath: string }[];
    readonly livenessProbe: { readonly httpGet: { readonly path: string } };
    readonly readinessProbe: { readonly httpGet: { readonly path: string } };
  }[];
}

function pod(): Pod {
  const documents = parseAllDocuments(text("kubernetes.yaml")).map(
    (one) => one.toJS() as { kind: string; spec: object },
  );
  const set = documents.find(({ kind }) => kind === "StatefulSet") as { spec: { template: { spec: Pod } } };
  return set.spec.template.spec;
}

describe("environments", () => {
  const read = (env: Environment) => loadConfig({ env, flags: new Map() });

  it("of compose.yaml are configurations of three nodes that find each other", () => {
    const services = composed();
    expect(Object.keys(services)).toEqual(["one", "two", "three"]);
    for (const [name, { environment, volumes, ports }] of Object.entries(services)) {
      expect(() => read({ ...imageEnvironment(), ...environment, DISTER_SECRET: "" })).toThrow(/^Listen is .* Secret/);
      const config = read({ ...imageEnvironment(), ...environment });
      expect(config).toMatchObject({ Name: name, MinNode: 3, Peers: ["one", "two", "three"], SavePath: "/data" });
      expect(config.Api.hosts).toContain(name);
      expect(volumes).toEqual([`${name}:/data`]);
      expect(ports.every((port) => port.startsWith("127.0.0.1:"))).toBe(true);
    }
  });

  /** As Kubernetes makes it in the namespace `shop`, where `$(NAME)` is an earlier variable. */
  function podEnvironment(): Environment {
    const given = imageEnvironment();
    for (const { name, value, valueFrom } of pod().containers[0]!.env) {
      const field = JSON.stringify(valueFrom ?? {}).includes("metadata.namespace") ? "shop" : "10.0.0.1";
      given[name] = value?.replace(/\$\((\w+)\)/g, (whole, earlier: string) => given[earlier] ?? whole) ?? field;
    }
    return given;
  }

  it("of kubernetes.yaml are a configuration that writes only to volumes, and services add nothing to it", () => {
    const config = read(podEnvironment());
    expect(config).toMatchObject({ MinNode: 3, Ip: "10.0.0.1" });
    const volumes = pod().containers[0]!.volumeMounts.map(({ mountPath }) => mountPath);
    expect([config.SavePath, config.Backups.directory]).toEqual(volumes);
    expect(pod().enableServiceLinks).toBe(false);
  });

  it("of kubernetes.yaml let a node answer to every name of its service, and to no other", async () => {
    const { hosts } = read(podEnvironment()).Api;
    const node = await createNode({ SavePath: join(temporary, "pod"), MinNode: 1, Ports: ANY_PORTS, Api: { hosts } });
    onTestFinished(() => node.stop());
    const statusAt = async (name: string): Promise<number | undefined> => {
      const request = get({ port: node.ports.api, path: "/health/live", headers: { host: `${name}:4168` } });
      const [response] = (await once(request, "response")) as [IncomingMessage];
      return response.resume().statusCode;
    };
    const names = ["", ".shop", ".shop.svc", ".shop.svc.cluster.local", ".invalid"].map((end) => `dister-api${end}`);
    expect(await Promise.all(names.map(statusAt))).toEqual([200, 200, 200, 200, 403]);
  });
});

it("the image has the version of the packages wherever it is named", () => {
  const { version } = JSON.parse(text("../../apps/daemon/package.json")) as { version: string };
  for (const file of ["Containerfile", "compose.yaml", "kubernetes.yaml", "../../docs/guides/install.md"]) {
    expect(text(file).match(/(?<= )dister:\S+/g), file).toEqual([`dister:${version}`]);
  }
});

it("kubernetes.yaml opens the ports of peers to nodes, and the API to pods that may use it", () => {
  const documents = parseAllDocuments(text("kubernetes.yaml")).map((one) => one.toJS() as { kind: string });
  const policy = documents.find(({ kind }) => kind === "NetworkPolicy");
  const from = (matchLabels: object, ...ports: number[]) => ({
    from: [{ podSelector: { matchLabels } }],
    ports: ports.map((port) => ({ port })),
  });
  expect(policy).toMatchObject({
    spec: {
      podSelector: { matchLabels: { app: "dister" } },
      policyTypes: ["Ingress"],
      ingress: [from({ app: "dister" }, 4166, 4167), from({ "dister-api": "allowed" }, 4168)],
    },
  });
});

describe("probes", () => {
  const calls = readFileSync(join(docs, "http-api.md"), "utf8");

  it("ask for calls that exist: live decides about restarts, ready about traffic", () => {
    const { livenessProbe, readinessProbe } = pod().containers[0]!;
    expect([livenessProbe.httpGet.path, readinessProbe.httpGet.path]).toEqual(["/health/live", "/health/ready"]);
    const balanced = /http-check send meth GET uri (\S+)/.exec(text("haproxy.cfg"))![1]!;
    const checked = /127\.0\.0\.1:4168(\/[\w/]+)/.exec(text("Containerfile"))![1]!;
    for (const path of ["/health/live", "/health/ready", balanced, checked])
      expect(calls).toContain(`### \`GET ${path}\``);
  });

  it("the container's health check is content with a node that runs, and with nothing else", async () => {
    // It waits for others for ever: alive, and not ready.
    const node = await createNode({ SavePath: temporary, MinNode: 3, Ports: ANY_PORTS });
    const [program, ...args] = JSON.parse(/^ +CMD (\[.*\])$/m.exec(text("Containerfile"))![1]!) as string[];
    expect(program).toBe("node");
    const check = () =>
      outcomeOf(
        process.execPath,
        args.map((arg) => arg.replace("4168", String(node.ports.api))),
      );
    expect(await check()).toEqual({ code: 0, output: "" });
    await node.stop();
    expect((await check()).code).toBe(1);
  });
});

describe.skipIf(!isInstalled("haproxy"))("haproxy.cfg", () => {
  it("is understood by HAProxy, without a warning", async () => {
    expect(await outcomeOf("haproxy", ["-c", "-dW", "-q", "-f", join(directory, "haproxy.cfg")])).toEqual({
      code: 0,
      output: "",
    });
  });

  it("sends requests only to a node that serves: not to one that waits for others, nor to one that is away", async () => {
    const [front, away] = (await reservePorts(2)) as [number, number];
    const start = (MinNode: number): Promise<RunningNode> =>
      createNode({ SavePath: join(temporary, `haproxy-${MinNode}`), MinNode, Ports: ANY_PORTS });
    const nodes = [await start(3), await start(1)];
    const targets = [away, ...nodes.map(({ ports }) => ports.api)];
    const config = text("haproxy.cfg")
      .replace("127.0.0.1:8168", `127.0.0.1:${front}`)
      .replace(/10\.0\.0\.(\d):4168/g, (_, n: string) => `127.0.0.1:${targets[Number(n) - 1]}`);
    writeFileSync(join(temporary, "haproxy.cfg"), config);
    const proxy = startProgram(["haproxy", "-db", "-f", join(temporary, "haproxy.cfg")]);
    onTestFinished(async () => {
      await proxy.signal("SIGKILL");
      await Promise.all(nodes.map((node) => node.stop()));
    });

    const ask = async (): Promise<number> => {
      const init = { method: "POST", headers: { "content-type": "application/json" }, body: '{"a":"1"}' };
      return (await fetch(`http://127.0.0.1:${front}/api/v1/batch/set-keys`, init).catch(() => null))?.status ?? 0;
    };
    // The proxy believes in all three until its first checks are over.
    for (let inRow = 0; inRow < 30;) inRow = (await ask()) === 200 ? inRow + 1 : 0;
    // The name of a web page that had its address changed to that of the proxy.
    const rebound = get({ port: front, path: "/api/v1/keys", headers: { host: "page.invalid" } });
    const [response] = (await once(rebound, "response")) as [IncomingMessage];
    expect(response.resume().statusCode).toBe(403);
  });
});
