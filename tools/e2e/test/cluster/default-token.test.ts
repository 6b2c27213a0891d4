// Walks every way in which a request without a token can arrive at a server and at a client node.

import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { httpProbe } from "@dister/health";
import { reservePorts, until } from "@dister/testing/internal";
import { SOCKET_PATH } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type CreateNodeOptions, createNode, type RunningNode } from "../../../../apps/daemon/src/index.ts";

type Token = { readonly id: string; readonly secret: string };
type AuditRecord = Parameters<NonNullable<CreateNodeOptions["audit"]>>[0];
type Headers = Record<string, string>;

const PAGE = "https://page.example";
const RULES = ["kv:read", "kv:write", "service:read web"];
const directory = mkdtempSync(join(tmpdir(), "dister-default-token-"));
const audit: AuditRecord[] = [];
const places = new Map<string, Place>();
let root: Token;

/** A node, and the ways to reach it. */
class Place {
  node!: RunningNode;
  readonly #options: CreateNodeOptions;

  private constructor(options: CreateNodeOptions) {
    this.#options = options;
  }

  static async open(Name: string, options: CreateNodeOptions = {}): Promise<Place> {
    const [consul, dns, raft, repl] = (await reservePorts(4)) as [number, number, number, number];
    const ports = { Ports: { raft, repl, api: 0 }, Consul: { port: consul }, Dns: { port: dns } };
    const shared = { Name, SavePath: join(directory, Name), Api: { origins: [PAGE] } };
    const place = new Place({ ...shared, ...ports, audit: (record) => audit.push(record), ...options });
    await place.start();
    places.set(Name, place);
    return place;
  }

  async start(): Promise<void> {
    this.node = await createNode(this.#options);
    await until(() => this.node.node.notReady === undefined);
  }

  urlOf(path: string): string {
    return (path.startsWith("/v1/") ? `http://127.0.0.1:${this.#options.Consul!.port}` : this.node.url) + path;
  }

  async send(line: string, headers: Headers = {}, body?: unknown): Promise<{ status: number; text: string }> {
    const [method, path] = line.split(" ") as [string, string];
    const all = { "content-type": "application/json", connection: "close", ...headers };
    const response = await fetch(this.urlOf(path), { method, headers: all, body: JSON.stringify(body) });
    return { status: response.status, text: await response.text() };
  }

  async serves(path: string, headers?: Headers): Promise<boolean> {
    return (await this.send(`GET ${path}`, headers)).status === 200;
  }

  setDefault(Token: string, caller = root) {
    return this.send("PUT /v1/agent/token/default", bearer(caller), { Token });
  }

  async resolves(service: string): Promise<boolean> {
    const resolver = new Resolver();
    resolver.setServers([`127.0.0.1:${this.#options.Dns!.port}`]);
    return resolver.resolve4(`${service}.service.consul`).then(
      () => true,
      (error: NodeJS.ErrnoException) => (error.code === "ENOTFOUND" ? false : Promise.reject(error)),
    );
  }

  /** Opens a WebSocket that sends no `AUTH`. */
  async socket(headers: Headers = {}) {
    const socket = new WebSocket(this.urlOf(SOCKET_PATH).replace("http", "ws"), { headers });
    await once(socket, "open");
    return {
      async serves(): Promise<boolean> {
        socket.send(JSON.stringify({ id: 1, method: "GET", path: KEY }));
        const [{ data }] = await once(socket, "message");
        return JSON.parse(data).status === 200;
      },
      [Symbol.dispose]: () => socket.close(),
    };
  }

  async socketServes(headers?: Headers): Promise<boolean> {
    using socket = await this.socket(headers);
    return await socket.serves();
  }

  async checkPasses(path: string, headers = ""): Promise<boolean> {
    const allow = () => true;
    const { ok, output } = await httpProbe({ url: this.urlOf(path), headers, timeoutMs: 60_000, allow });
    expect(output).toMatch(/^status /);
    return ok;
  }

  async problem(): Promise<string | undefined> {
    const { text } = await this.send("GET /api/v1/cluster/status", bearer(root));
    return /The default token[^"]*/.exec(text)?.[0];
  }
}

const KEY = "/api/v1/keys/color";
const CONSUL_KEY = "/v1/kv/color";
const PROXY = { "x-forwarded-for": "192.0.2.1" };
const bearer = ({ secret }: Pick<Token, "secret">): Headers => ({ authorization: `Bearer ${secret}` });
const server = (): Place => places.get("server")!;
const asClient = () => ({ Role: "client" as const, Peers: [`127.0.0.1:${server().node.ports.raft}`] });

async function asRoot(line: string, body?: unknown): Promise<Token> {
  const { status, text } = await server().send(line, bearer(root), body);
  expect(status, text).toBe(200);
  return JSON.parse(text);
}

const create = (name: string, rules: string[], more = {}) => asRoot("POST /api/v1/tokens", { name, rules, ...more });

beforeAll(async () => {
  const first = await Place.open("server");
  root = JSON.parse((await first.send("POST /api/v1/tokens/bootstrap")).text);
  await asRoot(`PUT ${CONSUL_KEY}`, "blue");
  const instances = [{ id: "a", host: "127.0.0.9", port: 80, checks: [] }];
  await asRoot(
    "POST /api/v1/batch/set-services",
    ["web", "db"].map((name) => ({ name, instances })),
  );
  const agent = (name: string) => create(name, [`agent ${name}`]).then(({ secret }) => ({ token: secret }));
  for (const name of ["client", "other"]) await Place.open(name, { ...asClient(), Agent: await agent(name) });
});

afterAll(async () => {
  for (const place of [...places.values()].reverse()) await place.node.stop();
  rmSync(directory, { recursive: true });
});

/** Another machine is in transport/caller.test.ts of the package `server`. */
const WAYS: [way: string, isServed: boolean, serves: (place: Place) => Promise<boolean>][] = [
  ["the HTTP API", true, (place) => place.serves(KEY)],
  ["a WebSocket", true, (place) => place.socketServes()],
  ["the Consul API", true, (place) => place.serves(CONSUL_KEY)],
  ["a route of 2018", true, (place) => place.serves("/kv?k=color")],
  ["the console", true, (place) => place.serves(KEY, { origin: place.node.url })],
  ["DNS, for a service that the token may read", true, (place) => place.resolves("web")],
  ["DNS, for another service", false, (place) => place.resolves("db")],
  ["a proxy, at the HTTP API", false, (place) => place.serves(KEY, PROXY)],
  ["a proxy, with a WebSocket", false, (place) => place.socketServes(PROXY)],
  ["a proxy, at the Consul API", false, (place) => place.serves(CONSUL_KEY, PROXY)],
  ["a proxy, at a route of 2018", false, (place) => place.serves("/kv?k=color", PROXY)],
  ["a page in Api.origins", false, (place) => place.serves(KEY, { origin: PAGE })],
  ["a page in Api.origins, with a WebSocket", false, (place) => place.socketServes({ origin: PAGE })],
  ["a page of another origin", false, (place) => place.serves(CONSUL_KEY, { origin: "https://other.example" })],
  ["an image of another site", false, (place) => place.serves(KEY, { "sec-fetch-site": "cross-site" })],
  ["a health check of the HTTP API", false, (place) => place.checkPasses(KEY)],
  [
    "a health check with other headers",
    false,
    (place) => place.checkPasses(CONSUL_KEY, "User-Agent: curl\nX-Dister-Check:"),
  ],
  ["another client node, at the HTTP API", false, () => places.get("other")!.serves(KEY)],
  ["another client node, at the Consul API", false, () => places.get("other")!.serves(CONSUL_KEY)],
  ["DNS of another client node", false, () => places.get("other")!.resolves("web")],
  ["an invalid token", false, (place) => place.serves(KEY, bearer({ secret: "wrong" }))],
  ["an invalid token of Consul", false, (place) => place.serves(`${CONSUL_KEY}?token=wrong`)],
  ["a token with fewer rights", false, async (place) => place.serves(KEY, bearer(await create("few", ["observe"])))],
];

describe.each(["server", "client"])("the default token of a %s", (name) => {
  let place: Place;
  let token: Token;

  beforeAll(async () => {
    place = places.get(name)!;
    token = await create("local", RULES);
    for (const [way, , serves] of WAYS) expect(await serves(place), way).toBe(false);
    expect(await place.setDefault(token.secret)).toMatchObject({ status: 200 });
  });

  it.each(WAYS)("%s is served: %s", async (_way, isServed, serves) => {
    expect(await serves(place)).toBe(isServed);
  });

  it("is the owner of a write, and is in the audit trail, as is the call that has set it", async () => {
    audit.length = 0;
    await place.setDefault(token.secret);
    await place.send(`PUT /v1/kv/of-${name}`, {}, "value");
    expect(audit.filter(({ call }) => call.startsWith("PUT /v1/"))).toMatchObject([
      { call: "PUT /v1/agent/token/", token: root.id, outcome: "ok" },
      { token: token.id, tokenName: "local", names: [`of-${name}`], outcome: "ok" },
    ]);
    expect(JSON.stringify(await asRoot("GET /api/v1/owners"))).toContain('"owner":"local"');
  });

  it("is changed only by an administrator, and only to a valid token without admin", async () => {
    const operator = await create("operator", ["operate", "agent"]);
    expect(await place.setDefault(operator.secret, operator)).toMatchObject({ status: 403 });
    expect(await place.setDefault("wrong")).toMatchObject({ status: 400, text: expect.stringContaining("malformed") });
    expect(await place.setDefault(root.secret)).toMatchObject({ status: 400, text: expect.stringContaining("admin") });
    expect(await place.send("PUT /v1/agent/token/agent", bearer(root), { Token: "" })).toMatchObject({ status: 400 });
    expect(await place.send("PUT /v1/agent/token/default", bearer(root), { Tokn: "a" })).toMatchObject({ status: 400 });
    expect(JSON.parse((await place.send("GET /api/v1/tokens/self")).text)).toMatchObject({ id: token.id });
  });

  it("survives a restart, in a file that only the node can read", async () => {
    await place.node.stop();
    await place.start();
    await until(() => place.serves(KEY));
    expect(statSync(join(directory, name, "dister.db/default.token")).mode & 0o777).toBe(0o600);
  });

  it("is a problem once it is revoked, and the role anonymous does not take its place", async () => {
    expect(await place.problem()).toBeUndefined();
    await asRoot("PUT /api/v1/roles/anonymous", { rules: RULES });
    await asRoot(`DELETE /api/v1/tokens/${token.id}`);
    await until(async () => (await place.problem())?.includes("revoked") === true);
    expect([await place.serves(KEY), await place.resolves("web")]).toEqual([false, false]);
    await asRoot("DELETE /api/v1/roles/anonymous");
    await place.setDefault((await create("local", RULES)).secret);
    expect(await place.resolves("web")).toBe(true);
    await until(async () => (await place.problem()) === undefined);
  });

  it("can be removed, also for a WebSocket that is open", async () => {
    using socket = await place.socket();
    expect(await socket.serves()).toBe(true);
    expect(await place.setDefault("")).toMatchObject({ status: 200 });
    expect([await socket.serves(), await place.serves(KEY), await place.resolves("web")]).toEqual([
      false,
      false,
      false,
    ]);
  });
});

it("a default token that expires is a problem", async () => {
  await server().setDefault((await create("brief", RULES, { ttlMs: 3_000 })).secret);
  await until(async () => (await server().problem())?.includes("expired") === true);
  await server().setDefault("");
});

it("Agent.defaultTokenFile is the only source of a node that has it, and is read again at a reload", async () => {
  const defaultTokenFile = join(directory, "default.token");
  writeFileSync(defaultTokenFile, `${(await create("local", RULES)).secret}\n`, { mode: 0o600 });
  const place = await Place.open("filed", { ...asClient(), Agent: { defaultTokenFile } });
  expect([await place.serves(KEY), await place.resolves("web")]).toEqual([true, true]);
  expect(await place.setDefault("")).toMatchObject({ status: 400, text: expect.stringContaining(defaultTokenFile) });
  writeFileSync(defaultTokenFile, "");
  place.node.reload();
  expect(await place.serves(KEY)).toBe(true);
  writeFileSync(defaultTokenFile, root.secret);
  place.node.reload();
  expect(await place.resolves("db")).toBe(true);
  await until(async () => (await place.problem())?.includes("the right admin") === true);
});

it("a default token does not lock the callers out of a cluster without tokens", async () => {
  const defaultTokenFile = join(directory, "early.token");
  writeFileSync(defaultTokenFile, root.secret, { mode: 0o600 });
  const place = await Place.open("open", { Group: "open", Agent: { defaultTokenFile } });
  expect(await place.send("POST /api/v1/tokens/bootstrap")).toMatchObject({ status: 200 });
});
