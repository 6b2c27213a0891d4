// Gives the same policies to Consul and to dister, and tries the same calls with each token.

import { SeededRng } from "@dister/testing";
import { reservePorts, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { type Call, MARK, READS, SETUP, WRITES } from "./consul-rights/calls.ts";
import { api, DaemonCluster } from "./daemons.ts";
import { Consul, HAS_CONSUL } from "./real-consul.ts";

const SEED = 125;
const RANDOM_TOKENS = 30;
const CONSUL_ROOT = "11111111-1111-1111-1111-111111111111";
const TARGETS = {
  key: ["", "a", "a/", "a/b", "@", "@deploy/"],
  service: ["", "web", "c"],
  node: ["", "", "ext", "ext1", "node2"],
  session: ["", "node1", "node2"],
  agent: ["", "node1", "node2"],
};

const rule = (target: string, level: string): string => `${target} { policy = "${level}" }\n`;

/** The policies of each token: no rule, each kind of rule alone, a limit in another policy, and then random ones. */
function tokenPolicies(): string[][] {
  const rng = new SeededRng(SEED);
  const pick = <T>(all: readonly T[]): T => all[Math.floor(rng.next() * all.length)]!;
  const randomRule = (): string => {
    const resource = pick(["key", "key", "service", "service", "node", "node", "session", "agent"] as const);
    return rule(`${resource}${pick(["", "_prefix", "_prefix"])} "${pick(TARGETS[resource])}"`, pick(["read", "write"]));
  };
  const randomPolicy = (): string => Array.from({ length: pick([1, 2, 3]) }, randomRule).join("");
  const alone = ["read", "write"].flatMap((level) => [
    ...Object.keys(TARGETS).map((resource) => rule(`${resource}_prefix ""`, level)),
    `operator = "${level}"`,
  ]);
  return [
    ...["", 'acl = "write"', ...alone].map((policy) => [policy]),
    [rule('key_prefix "a"', "write"), rule('key_prefix "a/"', "read")],
    [rule('service "web"', "write"), rule('node_prefix ""', "write")],
    [rule('service "web"', "write"), rule('node_prefix ""', "read")],
    [rule('service "Web"', "write"), rule('node_prefix ""', "read")],
    ...Array.from({ length: RANDOM_TOKENS }, () => Array.from({ length: pick([1, 2, 3]) }, randomPolicy)),
  ];
}

interface Reply {
  readonly status: number;
  readonly text: string;
}

/** The client agent of one cluster. */
class Side {
  readonly #url: string;
  readonly #root: string;
  #session = "";

  constructor(url: string, root: string) {
    this.#url = url;
    this.#root = root;
  }

  async send([line, body]: Call, token = this.#root): Promise<Reply> {
    const [method, path] = line.replace("SESSION", this.#session).split(" ") as [string, string];
    const options = { method, headers: { "x-consul-token": token }, body: JSON.stringify(body) };
    const response = await fetch(`${this.#url}/v1/${path}`, options);
    return { status: response.status, text: await response.text() };
  }

  /** Returns the secret of a new token, or undefined if it or a policy is refused. */
  async token(name: string, policies: readonly string[]): Promise<string | undefined> {
    const Policies = policies.map((_text, at) => ({ Name: `${name}-${at}` }));
    for (const [at, Rules] of policies.entries()) await this.send(["PUT acl/policy", { ...Policies[at], Rules }]);
    const { status, text } = await this.send(["PUT acl/token", { Policies }]);
    return status === 200 ? JSON.parse(text).SecretID : undefined;
  }

  async tryAll(token: string): Promise<Reply[]> {
    for (const call of SETUP) expect(await this.send(call), call[0]).toMatchObject({ status: 200 });
    // An agent of Consul writes to the catalog in the background.
    const isInCatalog = async (): Promise<boolean> => {
      const { text } = await this.send(["GET health/node/node2"]);
      return ["disk", "check-web", "check-web-db", "check-cache"].every((name) => text.includes(`"mark-${name}"`));
    };
    await until(isInCatalog);
    const session = await this.send(["PUT session/create", { Name: "mark-session", TTL: "1h" }]);
    this.#session = JSON.parse(session.text).ID;
    const replies = await Promise.all(READS.map((call) => this.send(call, token)));
    for (const call of WRITES) replies.push(await this.send(call, token));
    await this.send(["PUT session/destroy/SESSION"]);
    return replies;
  }
}

/** Consul reports a refusal with various statuses, in a transaction as a conflict. */
function isRefused({ status, text }: Reply): boolean {
  return status === 403 || (status !== 200 && /permission denied/i.test(text));
}

/** Says what dister has allowed or shown, and Consul has not. */
function excessOf([line]: Call, inConsul: Reply, inDister: Reply): string | undefined {
  if (isRefused(inConsul)) return inDister.status === 200 ? "allowed" : undefined;
  if (inDister.status !== 200 || line.includes("acl/")) return undefined;
  // Consul 1.7.3 refuses `get-tree` for the empty prefix, whatever the token.
  if (inConsul.text.includes("Must provide key")) return undefined;
  const shown = marksIn(inDister).difference(marksIn(inConsul));
  return shown.size === 0 ? undefined : `shows ${[...shown].join()}`;
}

function marksIn({ text }: Reply): Set<string> {
  const values = text.matchAll(/(?<="Value": ?")[^"]+/g).map(([value]) => Buffer.from(value, "base64").toString());
  const keys = text.startsWith("[") ? (JSON.parse(text) as unknown[]).filter((one) => typeof one === "string") : [];
  return new Set([...([text, ...values].join().match(MARK) ?? []), ...keys]);
}

test.skipIf(!HAS_CONSUL)("no token gets more than in Consul", async () => {
  const [consul, dister] = await Promise.all([startConsul(), startDister()]);
  // dister refuses the first policy for `web` while that service holds an instance named `Web`.
  expect(await dister.token("first", [rule('service "web"', "read")])).toBeDefined();
  const calls = [...READS, ...WRITES];
  const excess: string[] = [];
  const allowed = new Set<Call>();
  let refusedTokens = 0;
  for (const [at, policies] of tokenPolicies().entries()) {
    const [theirs, ours] = await Promise.all([consul, dister].map((side) => side.token(`p${at}`, policies)));
    expect(theirs).toBeDefined();
    if (ours === undefined) {
      refusedTokens++;
      continue;
    }
    const [expected, actual] = await Promise.all([consul.tryAll(theirs!), dister.tryAll(ours)]);
    for (const [index, call] of calls.entries()) {
      const found = excessOf(call, expected[index]!, actual[index]!);
      if (found !== undefined) excess.push(`${JSON.stringify(call)} ${found} with ${JSON.stringify(policies)}`);
      if (actual[index]!.status === 200) allowed.add(call);
    }
  }
  expect(excess).toEqual([]);
  // Refusing everything would pass too.
  expect(refusedTokens).toBeLessThan(RANDOM_TOKENS / 2);
  expect(allowed.size).toBeGreaterThan(0.8 * calls.length);
});

async function startConsul(): Promise<Side> {
  const consul = await Consul.start([], CONSUL_ROOT);
  onTestFinished(() => consul.stop());
  return new Side(consul.url, CONSUL_ROOT);
}

async function startDister(): Promise<Side> {
  const [port] = (await reservePorts(1)) as [number];
  const cluster = new DaemonCluster();
  onTestFinished(() => cluster.close());
  // A slow machine must not look like a failed one.
  const config = { Agent: { leaseMs: 300_000 }, Checks: { dampingMs: 0 } };
  await cluster.bootstrap(1, () => config);
  const { secret } = (await api(cluster.url(0), "POST", "/api/v1/tokens/bootstrap")).data as { secret: string };
  await cluster.add({ ...config, Agent: { ...config.Agent, token: secret }, Role: "client", Consul: { port } });
  return new Side(`http://127.0.0.1:${port}`, secret);
}
