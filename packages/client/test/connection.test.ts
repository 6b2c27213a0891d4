import { describe, expect, test } from "vitest";
import { type Received, scriptedClient, URLS } from "./scripted-platform.ts";

const [A, B] = URLS as [string, string];
const replyWithUrl = (call: Received): void => call.reply(call.socket.url);

describe("silence", () => {
  test("a call moves to the next node when its connection is silent, long before its share of the time limit", async () => {
    const { client, silent, sockets, pass } = scriptedClient(replyWithUrl, { timeoutMs: 600_000 });
    expect(await client.kv.get("k")).toBe(A);
    silent.add(A);
    const reading = client.kv.get("k");
    await pass(3_500);
    expect(await reading).toBe(B);
    expect(sockets.map(({ isClosed }) => isClosed)).toEqual([true, false]);
  });

  test("a single node gets a new connection when the old one is silent", async () => {
    const { client, silent, sockets, pass } = scriptedClient(replyWithUrl, { urls: A });
    await client.kv.get("k");
    silent.add(A);
    const reading = client.kv.get("k");
    await pass(2_500);
    silent.clear();
    await pass(1_500);
    expect([await reading, sockets.length]).toEqual([A, 2]);
  });

  test("a connection that does not open is left", async () => {
    const { client, silent, pass } = scriptedClient(replyWithUrl, { timeoutMs: 600_000 });
    silent.add(A);
    const reading = client.kv.get("k");
    await pass(3_000);
    expect(await reading).toBe(B);
  });

  test("a connection to the only node has the time limit of a call to open", async () => {
    const { client, silent, sockets, pass } = scriptedClient(replyWithUrl, { urls: A });
    silent.add(A);
    const reading = client.kv.get("k");
    await pass(8_000);
    silent.clear();
    sockets[0]!.listener.opened();
    expect([await reading, sockets.length]).toEqual([A, 1]);
  });

  test("a slow call stays at a node that answers pings, and an idle client sends none", async () => {
    const { client, calls, sockets, pass } = scriptedClient(undefined, { timeoutMs: 600_000 });
    const reading = client.kv.get("k");
    await pass(20_000);
    calls("kv.value")[0]!.reply("late");
    expect([await reading, sockets.length]).toEqual(["late", 1]);
    const pingCount = calls("PING").length;
    await pass(20_000);
    expect(calls("PING")).toHaveLength(pingCount);
  });
});

describe("outages", () => {
  test("a call is retried until its deadline while all nodes refuse, and the state shows it", async () => {
    const { client, refusing, pass } = scriptedClient(replyWithUrl);
    expect(client.state.status).toBe("connecting");
    for (const url of URLS) refusing.add(url);
    const reading = client.kv.get("k");
    await pass(8_000);
    expect(client.state).toMatchObject({ status: "disconnected", error: { code: "DISTER_ERR_PEER_UNREACHABLE" } });
    refusing.delete(B);
    await pass(1_000);
    expect(await reading).toBe(B);
    expect(client.state).toEqual({ status: "connected", url: B, error: undefined });
  });

  test("many calls that fail together move the client by one node", async () => {
    const { client, refusing, sockets } = scriptedClient(replyWithUrl);
    refusing.add(A);
    expect(await Promise.all(["x", "y", "z"].map((key) => client.kv.get(key)))).toEqual([B, B, B]);
    expect(sockets).toHaveLength(2);
  });

  test("a limit of the caller does not move the client", async () => {
    const { client, calls, pass } = scriptedClient((call) => {
      if (calls("kv.value").length === 1) call.fail("DISTER_ERR_ACCOUNT");
      else replyWithUrl(call);
    });
    const reading = client.kv.get("k");
    await pass(100);
    expect(await reading).toBe(A);
  });

  test("a repeated wait is only as long as the rest of it", async () => {
    const { client, calls, sockets, pass } = scriptedClient();
    const draining = client.services.setMode({ name: "web", id: "a", mode: "draining" }, { waitMs: 20_000 });
    await pass(15_000);
    sockets[0]!.listener.closed("connection closed", false);
    await pass();
    expect(calls("instance.setMode").map(({ query }) => query?.["waitMs"])).toEqual([20_000, 5_000]);
    calls("instance.setMode")[1]!.reply({ changed: 1 });
    await draining;
  });
});

describe("background errors", () => {
  test("an outage causes one warning, however long it lasts", async () => {
    const { client, refusing, warnings, pass } = scriptedClient();
    for (const url of URLS) refusing.add(url);
    client.campaign("leader", () => {});
    await pass(100_000);
    expect(warnings).toEqual([expect.stringContaining("ECONNREFUSED")]);
  });

  test.each([() => Promise.reject(new Error("bad")), () => JSON.parse("bad")])(
    "an onError that fails becomes a warning",
    async (onError) => {
      const { client, warnings, pass } = scriptedClient((call) => call.fail("DISTER_ERR_DENIED"), { onError });
      client.campaign("leader", () => {});
      await pass(1_000);
      expect(warnings).toEqual([expect.stringMatching(/^the onError callback threw an error: .*bad/)]);
    },
  );
});

describe("watches", () => {
  const put = (logId: number) => ({ type: "put", key: "k", value: String(logId), logId });
  const withState = (call: Received): void => {
    if (call.op === "watch.state") call.reply({ events: [], logId: 10, next: null, cluster: "A" });
  };

  /** Collects the log ids of changes, and the types of other events. */
  function collect(events: AsyncIterable<{ type: string; logId: number }>): (number | string)[] {
    const seen: (number | string)[] = [];
    const run = async (): Promise<void> => {
      for await (const { type, logId } of events) if (type !== "progress") seen.push(type === "put" ? logId : type);
    };
    run().catch((error: { code: string }) => seen.push(error.code));
    return seen;
  }

  test("the watches of a target share one stream without polls, which ends with the last of them", async () => {
    const { client, calls, pass } = scriptedClient(withState);
    const controllers = [1, 2, 3].map(() => new AbortController());
    const seen = controllers.map(({ signal }) => collect(client.watch({ key: "k" }, { signal })));
    await pass();
    const [stream, ...others] = calls("watch.follow");
    for (const logId of [11, 12]) stream!.push([put(logId)], logId);
    await pass();
    controllers[0]!.abort();
    stream!.push([put(13)], 13);
    await pass();
    expect(seen).toEqual([[11, 12], ...[1, 2].map(() => [11, 12, 13])]);
    expect([others, calls("watch.changes"), calls("CANCEL")]).toEqual([[], [], []]);
    for (const controller of controllers) controller.abort();
    await pass();
    expect(calls("CANCEL")).toMatchObject([{ id: stream!.id }]);
  });

  test("a watch whose state is older than the stream requests what it has missed", async () => {
    const { client, calls, pass } = scriptedClient((call) => {
      if (call.op === "watch.changes") call.reply({ compacted: false, events: [put(11)], logId: 11, cluster: "A" });
      else withState(call);
    });
    collect(client.watch({ key: "k" }));
    await pass();
    calls("watch.follow")[0]!.push([put(11)], 11);
    await pass();
    const late = collect(client.watch({ key: "k" }));
    await pass();
    calls("watch.follow")[0]!.push([put(12)], 12);
    await pass();
    expect([late, calls("watch.follow").length]).toEqual([[11, 12], 1]);
  });

  test.each([
    ["silent", 5_500],
    ["stuck, but answers pings", 15_000],
  ])("a stream continues after its last change at the next node when its own is %s", async (fault, limitMs) => {
    const { client, calls, silent, pass } = scriptedClient(withState);
    const seen = collect(client.watch({ key: "k" }));
    await pass();
    calls("watch.follow")[0]!.push([put(11)], 11);
    await pass();
    if (fault === "silent") silent.add(A);
    await pass(limitMs);
    expect(calls("watch.follow")[1]).toMatchObject({ socket: { url: B }, query: { from: 11, cluster: "A" } });
    expect(seen).toEqual([11]);
  });

  test("a stream follows the calls to their new node, so that one connection remains", async () => {
    const { client, calls, sockets, pass } = scriptedClient((call) => {
      if (call.op !== "kv.value") withState(call);
      else if (call.socket.url === A) call.fail("DISTER_ERR_NO_LEADER");
      else replyWithUrl(call);
    });
    collect(client.watch({ key: "k" }));
    await pass();
    expect(await client.kv.get("k")).toBe(B);
    await pass(500);
    expect(calls("watch.follow").map(({ socket }) => socket.url)).toEqual([A, B]);
    expect([sockets.map(({ isClosed }) => isClosed), client.state.status]).toEqual([[true, false], "connected"]);
  });

  test("a denial ends each watch of a stream with its error", async () => {
    const { client, pass } = scriptedClient((call) => {
      if (call.op === "watch.state") withState(call);
      else call.fail("DISTER_ERR_DENIED");
    });
    const seen = [1, 2].map(() => collect(client.watch({ key: "k" })));
    await pass();
    expect(seen).toEqual([["DISTER_ERR_DENIED"], ["DISTER_ERR_DENIED"]]);
  });

  test("only a watch whose consumer waits keeps the process alive", async () => {
    const { client, isKeptAlive, pass } = scriptedClient(withState);
    const events = client.watch({ key: "k" });
    await events.next();
    await pass();
    expect(isKeptAlive()).toBe(false);
    const next = events.next();
    await pass();
    expect(isKeptAlive()).toBe(true);
    await client.close();
    expect([await next, isKeptAlive()]).toEqual([{ done: true, value: undefined }, false]);
  });
});

test("a configuration is stale while its token is refused", async () => {
  let isRefused = false;
  const { client, calls, pass } = scriptedClient((call) => {
    if (isRefused) call.fail("DISTER_ERR_TOKEN");
    else if (call.op === "watch.state") call.reply({ events: [], logId: 10, next: null, cluster: "A" });
    else if (call.op === "watch.changes") call.reply({ compacted: false, events: [], logId: 10, cluster: "A" });
  });
  const schema = { "~standard": { version: 1, vendor: "test", validate: (value: unknown) => ({ value }) } } as const;
  const config = await client.config("k", schema, { initial: 1 });
  await pass();
  const seen = [config.stale];
  isRefused = true;
  calls("watch.follow")[0]!.fail("DISTER_ERR_TOKEN");
  await pass(100);
  seen.push(config.stale);
  isRefused = false;
  await pass(1_000);
  expect([...seen, config.stale]).toEqual([false, true, false]);
});
