// No call of the library waits in silence: where it cannot succeed, it rejects, or it tells `onError` why it goes on waiting.

import { describe, expect, test } from "vitest";
import type { Client } from "../src/index.ts";
import { ANY, ARGUMENTS, methodsOf } from "./client-methods.ts";
import { type Received, scriptedClient, URLS } from "./scripted-platform.ts";

const TIMEOUT_MS = 1_000;
/** Longer than a call takes to fail, and than a watch takes to notice a silent node. */
const PATIENCE_MS = 20_000;
const OBSTACLES = ["refuses connections", "is silent", "has no leader", "denies the token"] as const;
type Obstacle = (typeof OBSTACLES)[number];

const REPLIES: Record<string, object> = {
  "lease.create": { id: 1 },
  "lease.get": { instanceCount: 1 },
  "lock.acquire": { lease: 1, token: 1 },
  "subscriber.acknowledge": { logId: 0 },
  "watch.state": { events: [], logId: 1, next: null, cluster: "A" },
};

const isLongPoll = ({ op, query }: Received): boolean => op === "watch.follow" || Number(query?.["waitMs"]) > 0;

/** A client whose cluster works until the test calls `obstruct`. */
function scenario() {
  let obstacle: Obstacle | undefined;
  const errors: unknown[] = [];
  const respond = (call: Received): void => {
    if (obstacle === "has no leader") call.fail("DISTER_ERR_NO_LEADER");
    else if (obstacle === "denies the token") call.fail("DISTER_ERR_DENIED");
    else if (!isLongPoll(call)) call.reply(REPLIES[call.op!] ?? {});
  };
  // Only snapshots use HTTP.
  const fetch = () =>
    obstacle === "is silent" ? new Promise<Response>(() => {}) : Promise.reject(new Error("refused"));
  const scripted = scriptedClient(
    respond,
    { timeoutMs: TIMEOUT_MS, onError: (error) => void errors.push(error) },
    { fetch, localAddress: async () => undefined },
  );
  const obstruct = (chosen: Obstacle): void => {
    obstacle = chosen;
    if (chosen === "is silent") for (const url of URLS) scripted.silent.add(url);
    if (chosen === "refuses connections") for (const url of URLS) scripted.refusing.add(url);
    for (const socket of scripted.sockets) socket.listener.closed("ECONNRESET", false);
  };
  /** Makes a call, and returns the first error that the program gets, as a rejection or through `onError`. */
  const firstError = async (call: () => unknown): Promise<unknown> => {
    const result = call() as Partial<AsyncGenerator>;
    Promise.resolve(result.next?.() ?? result).catch((error: unknown) => errors.push(error));
    for (let ms = 0; ms < PATIENCE_MS && errors.length === 0; ms += TIMEOUT_MS) await scripted.pass(TIMEOUT_MS);
    return errors[0];
  };
  return { ...scripted, errors, obstruct, firstError };
}

/** The methods of a client that return at once, or that have nothing to wait for in a new client. */
const IMMEDIATE = ["namespace", "createFetch", "httpAgent", "onStateChange", "close"];
const WAITING = methodsOf(scenario().client).flatMap(([name]) => (IMMEDIATE.includes(name) ? [] : name));

const registered = (client: Client) => client.register("web", { host: "127.0.0.1", port: 80 });

/** The waits of the objects that a client returns. Each function prepares its object while the cluster works. */
const LATER_WAITS: Record<string, (client: Client) => Promise<() => unknown>> = {
  "ready of a registration": (client) => registered(client).then((one) => () => one.ready()),
  "drain of a registration": (client) => registered(client).then((one) => () => one.drain()),
  "leave of a registration": (client) => registered(client).then((one) => () => one.leave()),
  "written of a registration": (client) =>
    registered(client).then((one) => () => {
      one.setWeight(1);
      return one.written();
    }),
  "release of a lease": (client) => client.lease().then((one) => () => one.release()),
  "release of a lock": (client) => client.lock("l").then((one) => () => one.release()),
  "stop of a campaign": (client) =>
    new Promise((resolve) => {
      const campaign = client.campaign("l", () => resolve(() => campaign.stop()));
    }),
  "update of a config": (client) => client.config("k", ANY, { initial: 1 }).then((one) => () => one.update(() => 2)),
  "use of a balancer": (client) => client.balancer("s").then((one) => () => one.use(() => undefined)),
  "close with a lock": (client) => client.lock("l").then(() => () => client.close()),
};

describe.each(OBSTACLES)("a cluster that %s", (obstacle) => {
  const expectCause = (error: unknown): void => {
    expect(error).toMatchObject({ code: expect.stringMatching(/^DISTER_ERR_(?!INVALID)/) });
  };

  test.each(WAITING)("%s tells the program", async (name) => {
    const { client, obstruct, firstError } = scenario();
    const method = new Map(methodsOf(client)).get(name)!;
    obstruct(obstacle);
    expectCause(await firstError(() => method(...(ARGUMENTS[name] ?? ["http://s/"]))));
  });

  test.each(Object.entries(LATER_WAITS))("%s tells the program", async (_name, prepare) => {
    const { client, errors, obstruct, firstError } = scenario();
    const wait = await prepare(client);
    expect(errors).toEqual([]);
    obstruct(obstacle);
    expectCause(await firstError(wait));
  });
});

test("close reports a function under a lock that ignores its signal", async () => {
  const { client, firstError } = scenario();
  await new Promise((started) => void client.withLock("l", () => new Promise(started)));
  expect(String(await firstError(() => client.close()))).toMatch(/waited 1000 ms .* function under a lock/);
});
