import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { ManualClock, SeededRng } from "@dister/testing";
import { DisterError, NO_LOGGER, type ServiceSpec } from "@dister/types";
import type { FileInstance, InstanceConfig } from "@dister/types/internal";
import { ServiceSpecSchema } from "@dister/types/internal/schemas";
import { expect, test } from "vitest";
import type { AssignedCheck } from "../../peers/agent-messages.ts";
import { ServiceDirectory } from "./service-directory.ts";

const AGENT = "0123456789ABCDEF";
/** Nothing here waits for a timer or for I/O. */
const settled = () => new Promise((resolve) => setImmediate(resolve));

function serviceOf(name: string, fields: object = {}): ServiceSpec {
  return ServiceSpecSchema.parse({ name, instances: [{ id: "n", host: "n.invalid", checks: [], ...fields }] });
}

const inFile = (file: string, name: string, fields?: object): FileInstance => ({
  files: [file],
  service: serviceOf(name, fields),
});
const withScript = (script: string) => ({ checks: [{ id: "c", type: "custom", script }] });
const withTtl = (id: string) => ({ checks: [{ id, type: "ttl", ttlMs: 1_000 }] });

/** A directory, and a cluster with one instance in each service. */
class Machine {
  instances: FileInstance[] = [];
  errors = new Map<string, string>();
  isReadable = true;
  cluster = "first";
  failure: DisterError | undefined;
  readonly stored = new Map([
    [NODE_CHECKS_SERVICE, serviceOf(NODE_CHECKS_SERVICE, { agent: AGENT, ...withTtl("api") }).instances[0]!],
  ]);
  readonly clock = new ManualClock();
  readonly warnings: unknown[] = [];
  readonly #writes: string[] = [];
  #directory: ServiceDirectory | undefined;

  /** Starts the agent again, and returns its writes. */
  start(): Promise<string[]> {
    const warn = (_message: string, fields: unknown): void => void this.warnings.push(fields);
    this.#directory = new ServiceDirectory({
      read: async () => {
        if (!this.isReadable) throw new Error("ENOENT");
        const content = { instances: this.instances, errors: this.errors, omitted: new Map() };
        return () => content;
      },
      rng: new SeededRng(1),
      credentials: async () => ({ key: "key", name: "n" }),
      stored: async () => ({
        cluster: this.cluster,
        node: this.stored.get(NODE_CHECKS_SERVICE)!,
        fromFiles: this.#fromFiles(),
      }),
      write: async (operation, body, query) => {
        if (operation === "check.report") this.#writes.push(`report ${query!["name"]} ${JSON.stringify(body)}`);
        else this.#write(body as { name: string; instances?: InstanceConfig[] }[]);
      },
      signal: new AbortController().signal,
      clock: this.clock,
      logger: { ...NO_LOGGER, warn },
    });
    this.#directory.apply();
    return this.writes();
  }

  reload(): Promise<string[]> {
    this.#directory!.reload();
    return this.writes();
  }

  async writes(): Promise<string[]> {
    await settled();
    return this.#writes.splice(0);
  }

  runs(service: string, script: string): Promise<boolean> {
    return this.has(service, { type: "custom", script });
  }

  has(service: string, definition: object): Promise<boolean> {
    return this.#directory!.hasCheck({ key: `${service}/n c`, definition } as AssignedCheck);
  }

  #fromFiles() {
    return [...this.stored].flatMap(([service, { id, file }]) => (file === undefined ? [] : [{ service, id, file }]));
  }

  #write(services: readonly { name: string; instances?: InstanceConfig[] }[]): void {
    if (this.failure !== undefined) throw this.failure;
    if (services.some(({ name }) => name === "denied"))
      throw new DisterError("DISTER_ERR_DENIED", {}, { message: "no" });
    for (const { name, instances } of services) {
      this.#writes.push(`${instances === undefined ? "remove" : "set"} ${name}`);
      if (instances === undefined) this.stored.delete(name);
      else this.stored.set(name, instances[0]!);
    }
  }
}

test("an agent writes only the difference from its files, also after its restart, and everything after a restore", async () => {
  const machine = new Machine();
  machine.stored.set("api", serviceOf("api", { agent: AGENT }).instances[0]!);
  machine.instances = [inFile("a", "same"), inFile("a", "changed"), inFile("b", "gone")];
  expect(await machine.start()).toEqual(["set same", "set changed", "set gone"]);
  expect(machine.stored.get("same")!.agent).toBe(AGENT);
  expect([await machine.reload(), await machine.start()]).toEqual([[], []]);
  machine.instances = [inFile("a", "same"), inFile("a", "changed", { port: 1 })];
  expect(await machine.start()).toEqual(["set changed", "remove gone"]);
  machine.cluster = "restored";
  expect(await machine.reload()).toEqual(["set same", "set changed"]);
});

test("a ttl check gets its first status when it is new, and never over the report of its program", async () => {
  const machine = new Machine();
  const web = (check: string, port: number): FileInstance[] => [
    { ...inFile("a", "web", { port, ...withTtl(check) }), firstReports: [{ check, status: "passing" }] },
  ];
  machine.instances = web("one", 1);
  expect(await machine.start()).toEqual(["set web", 'report web {"check":"one","status":"passing"}']);
  machine.instances = web("one", 2);
  expect(await machine.start()).toEqual(["set web"]);
  machine.instances = web("two", 2);
  expect(await machine.reload()).toEqual(["set web", 'report web {"check":"two","status":"passing"}']);
});

test("a file that is invalid or refused changes and removes nothing, and neither does an unreadable directory", async () => {
  const machine = new Machine();
  const shared = inFile("good", "shared");
  machine.instances = [inFile("invalid", "a"), inFile("refused", "b"), { ...shared, files: ["good", "invalid"] }];
  await machine.start();
  machine.errors = new Map([["invalid", "invalid port"]]);
  machine.instances = [inFile("refused", "c"), inFile("refused", "denied"), shared, inFile("good", "d")];
  expect(await machine.reload()).toEqual(["set d"]);
  expect(machine.warnings).toEqual([
    { file: "invalid", reason: "invalid port" },
    { file: "refused", reason: "no" },
  ]);
  machine.isReadable = false;
  expect([await machine.reload(), await machine.start()]).toEqual([[], []]);
});

test("an agent repeats the write of a file after a temporary error", async () => {
  const machine = new Machine();
  machine.instances = [inFile("a", "web")];
  for (const code of [
    "DISTER_ERR_NO_SERVER",
    "DISTER_ERR_UNKNOWN_OUTCOME",
    "DISTER_ERR_RULES_CHANGED",
    "DISTER_ERR_ACCOUNT",
  ] as const) {
    machine.stored.delete("web");
    machine.failure = new DisterError(code, {}, { message: code });
    expect(await machine.start()).toEqual([]);
    machine.failure = undefined;
    machine.clock.advance(1_000);
    expect(await machine.writes()).toEqual(["set web"]);
  }
});

test("files add checks to the node and remove them, and those from the API remain", async () => {
  const machine = new Machine();
  for (const ids of [["disk"], ["memory"], []]) {
    machine.instances = ids.map((id) => inFile("a", NODE_CHECKS_SERVICE, withTtl(id)));
    await machine.start();
    expect(machine.stored.get(NODE_CHECKS_SERVICE)!.checks!.map(({ id }) => id)).toEqual(["api", ...ids]);
  }
  expect(await machine.start()).toEqual([]);
});

test("a script needs no permission only with the whole command and the instance of a file", async () => {
  const machine = new Machine();
  machine.instances = [inFile("a", "web", withScript("/bin/sh old"))];
  await machine.start();
  const allowed = async () => [await machine.runs("web", "/bin/sh old"), await machine.runs("web", "/bin/sh new")];
  expect([await allowed(), await machine.runs("other", "/bin/sh old")]).toEqual([[true, false], false]);
  machine.instances = [];
  machine.errors = new Map([["a", "invalid"]]);
  await machine.reload();
  expect(await allowed()).toEqual([true, false]);
  machine.instances = [inFile("a", "web", withScript("/bin/sh new"))];
  machine.errors = new Map();
  await machine.reload();
  expect(await allowed()).toEqual([false, true]);
  machine.instances = [];
  await machine.reload();
  expect(await allowed()).toEqual([false, false]);
});

test("an HTTP check is the node's own only if its files define that very request for that instance", async () => {
  const machine = new Machine();
  machine.instances = [inFile("a", "web", { port: 80, checks: [{ type: "http", url: "/health" }] })];
  await machine.start();
  const check = { type: "http", url: "http://n.invalid:80/health" };
  expect([await machine.has("web", check), await machine.has("other", check)]).toEqual([true, false]);
  for (const change of [{ url: `${check.url}/admin` }, { method: "POST" }, { headers: "host: admin" }, { body: "x" }])
    expect(await machine.has("web", { ...check, ...change })).toBe(false);
});
