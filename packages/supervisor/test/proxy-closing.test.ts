// How the proxy closes, moves, and ends its connections.

import { isLocalAddress, isOpen, until } from "@dister/testing/internal";
import { describe, expect, test } from "vitest";
import { HEALTH_PATH } from "../src/index.ts";
import { echo, get, post, setUp } from "./proxy-stage.ts";
import { JUDGING } from "./stage.ts";

type Stage = Awaited<ReturnType<typeof setUp>>;

/** Returns a caller whose connection the proxy has accepted, and that has no open request. */
async function idleCaller({ call }: Stage) {
  const caller = call(get(HEALTH_PATH));
  await caller.gets("200 OK\n");
  caller.text = "";
  return caller;
}

/** Begins to close the proxy, and waits until its port is closed. */
async function beginClosing({ proxy, options }: Stage, limitMs: number) {
  const closed = proxy.close(limitMs);
  await until(async () => !(await isOpen(options.port)));
  return { closed };
}

describe("while the route is refuse", () => {
  test.for([HEALTH_PATH, "/"])("the reply to %s is the last of its connection", async (path) => {
    const stage = await setUp();
    const caller = await idleCaller(stage);
    stage.proxy.route({ kind: "refuse" });
    caller.socket.write(get(path));
    expect(await caller.gets("\r\n\r\n")).toContain("Connection: close");
  });

  test("an idle connection is closed at once", async () => {
    const stage = await setUp();
    const caller = await idleCaller(stage);
    stage.proxy.route({ kind: "refuse" });
    stage.clock.advance(0);
    await caller.closed;
    expect(caller.text).toBe("");
  });
});

test("connections are kept alive again after the route refuse, and routes do not prolong their idle time", async () => {
  const stage = await setUp();
  const caller = await idleCaller(stage);
  stage.proxy.route({ kind: "refuse" });
  stage.forward();
  caller.socket.write(get(HEALTH_PATH));
  expect(await caller.gets("200 OK\n")).toContain("keep-alive");
  stage.clock.advance(100_000);
  stage.forward();
  stage.clock.advance(30_000);
  await caller.closed;
});

describe("a closing proxy", () => {
  test("gives an idle connection 2 s, and then has no timer left", async () => {
    const stage = await setUp();
    const [early, silent] = [await idleCaller(stage), await idleCaller(stage)];
    const { closed } = await beginClosing(stage, 60_000);
    await stage.clock.pass(1_999, 1_999);
    early.socket.write(get());
    await early.closed;
    expect(early.text).toContain("200 OK");
    stage.clock.advance(1);
    await Promise.all([closed, silent.closed]);
    expect(stage.clock.pending).toBe(0);
  });

  test("still follows routes, but does not open its port for them", async () => {
    const stage = await setUp((request) => request.socket.destroy());
    const caller = await idleCaller(stage);
    stage.proxy.route({ kind: "hold" });
    const { closed } = await beginClosing(stage, 60_000);
    stage.forward();
    caller.socket.write(post());
    expect(await caller.gets("502 Bad Gateway\n")).toContain("Connection: close");
    await closed;
    expect(await isOpen(stage.options.port)).toBe(false);
  });

  test("cuts open requests and idle connections at its time limit", async () => {
    const stage = await setUp((_request, response) => void response.write("part"));
    const [idle, open] = [await idleCaller(stage), stage.call(get())];
    await open.gets("part");
    const { closed } = await beginClosing(stage, 100);
    await stage.clock.pass(200, 100);
    await Promise.all([closed, idle.closed, open.closed]);
    expect(open.errorCode).toBe("ECONNRESET");
  });
});

describe("with tcp", () => {
  test("a connection counts as an answer, and outlasts the time limits of a drain and of closing", async () => {
    const stage = await setUp(echo, "tcp");
    const caller = stage.call(get());
    await caller.gets("200 OK");
    expect(stage.proxy.answerCount(stage.programPort)).toBe(1);
    const { closed } = await beginClosing(stage, 100);
    await stage.clock.pass(200, 100);
    await closed;
    caller.socket.write(post());
    await Promise.race([caller.gets("body"), caller.closed]);
    expect(caller.text).toContain("body");
  });

  test("a reset is passed on in both directions, and ends the drain", async () => {
    const { call, requests, proxy, programPort } = await setUp(echo, "tcp");
    const [leaving, staying] = [call(get("/leaving")), call(get("/staying"))];
    await Promise.all([leaving.gets("200 OK"), staying.gets("200 OK")]);
    const socketOf = (path: string) => requests.find(({ url }) => url === path)!.socket;
    leaving.socket.resetAndDestroy();
    socketOf("/staying").resetAndDestroy();
    proxy.route({ kind: "hold" });
    await Promise.all([proxy.drain(programPort, 1_000), staying.closed, until(() => socketOf("/leaving").destroyed)]);
    expect(staying.errorCode).toBe("ECONNRESET");
  });

  test("held connections take only the room of their bytes", async () => {
    const { call, proxy, forward, clock } = await setUp(echo, "tcp", { connectionCount: 100, heldBytes: 100_000 });
    proxy.route({ kind: "hold" });
    const callers = Array.from({ length: 20 }, () => call(post()));
    await until(() => clock.pending > callers.length);
    forward();
    for (const caller of callers) await caller.gets("body");
  });

  test("a connection that finds no process in time is closed", async () => {
    const { call, proxy, clock, options } = await setUp(echo, "tcp");
    proxy.route({ kind: "hold" });
    const caller = call("");
    await until(() => clock.pending > 1);
    clock.advance(options.holdMs);
    await caller.closed;
    expect(caller.text).toBe("");
  });
});

describe("the preview port", async () => {
  async function setUpPreview() {
    const stage = await setUp();
    const ports = [stage.programPort];
    const pair = { ...JUDGING, judgedPorts: ports, oldPorts: ports, newPorts: ports, share: 0, hasPreview: true };
    const route = (change: Partial<typeof pair> = {}) =>
      stage.proxy.route({ kind: "forward", ports, pair: { ...pair, ...change } });
    const previewPort = () => stage.proxy.observed().previewPort;
    route();
    return { ...stage, pair, route, previewPort, port: await until(previewPort) };
  }

  test.for(["hold", "refuse"] as const)("stays open while no old process serves: %s", async (kind) => {
    const { proxy, pair, previewPort, port } = await setUpPreview();
    proxy.route({ kind, pair });
    expect([previewPort(), await isOpen(port)]).toEqual([port, true]);
  });

  test.for<[string, (stage: Awaited<ReturnType<typeof setUpPreview>>) => unknown]>([
    ["it is not asked for", ({ route }) => route({ hasPreview: false })],
    ["the new version has no process", ({ route }) => route({ newPorts: [] })],
    ["no version is being judged", ({ proxy }) => proxy.route({ kind: "refuse" })],
    ["the proxy closes", ({ proxy }) => proxy.close(0)],
  ])("closes when %s", async ([, change]) => {
    const stage = await setUpPreview();
    await change(stage);
    expect(stage.previewPort()).toBeUndefined();
    await until(async () => !(await isOpen(stage.port)));
  });

  test.runIf(await isLocalAddress("127.0.0.2"))(
    "moves with the proxy, and opens at the new address later",
    async () => {
      const { proxy, options, previewPort, route, forward } = await setUpPreview();
      const isOpenThere = async () => await isOpen(await until(previewPort), "127.0.0.2");
      await proxy.move("127.0.0.2");
      expect([await isOpen(options.port, "127.0.0.2"), await isOpenThere()]).toEqual([true, true]);
      forward();
      route();
      expect(await isOpenThere()).toBe(true);
    },
  );
});
