import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "node:net";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { ManualClock } from "@dister/testing";
import { reservePorts } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { IDLE_MS_MAX } from "../src/proxy/idle-pool.ts";
import { startProxy } from "../src/proxy/proxy.ts";
import { SWEEP_MS } from "../src/proxy/router.ts";

const head = (line: string, headers = "") => `${line} HTTP/1.1\r\nHost: shop\r\n${headers}\r\n`;
const REQUESTS = [
  head("GET /"),
  head("GET /stream"),
  head("GET /stream") + head("GET /"),
  `${head("POST /stream", "Content-Length: 1000\r\n")}half`,
  `${head("POST /", "Content-Length: 1000\r\n")}half`,
  head("GET /stream", "Connection: Upgrade\r\nUpgrade: websocket\r\n"),
  head("GET /broken"),
];

test("sockets and memory are back where they were after 100,000 requests whose callers leave halfway", async () => {
  setFlagsFromString("--expose-gc");
  const collectGarbage = runInNewContext("gc") as () => void;
  const [port, programPort] = (await reservePorts(2)) as [number, number];
  const program = createServer({ keepAliveTimeout: 0, requestTimeout: 0 }, (request, response) => {
    if (request.url === "/") response.end("all");
    else response.write("half", () => request.url === "/broken" && response.destroy());
  });
  await once(program.listen(programPort, "127.0.0.1"), "listening");
  // This clock stands still, so that no time limit can clean up after a leak.
  const clock = new ManualClock();
  const options = { hosts: ["127.0.0.1"], port, trustedPeers: [], holdMs: 1_000, isHealthy: () => true, log() {} };
  const proxy = await startProxy({ protocol: "http", ...options }, clock);
  const socketCount = () => process.getActiveResourcesInfo().filter((kind) => kind === "TCPSocketWrap").length;
  const socketsBefore = socketCount();

  /** A caller leaves with a reset or with an ordinary close, right after its request or at the first bytes of the reply. */
  const call = (index: number) =>
    new Promise((resolve) => {
      const socket = connect(port, "127.0.0.1").on("close", resolve);
      const leave = () => (index % 2 === 0 ? socket.resetAndDestroy() : socket.destroy());
      socket.on("error", () => {}).once("data", leave);
      socket.write(REQUESTS[index % REQUESTS.length]!, () => index % 3 === 0 && !socket.destroyed && leave());
    });
  const heapBytesAfter = async (count: number): Promise<number> => {
    proxy.route({ kind: "forward", ports: [programPort], keepalivePorts: [programPort] });
    let next = 0;
    const callInTurn = async () => {
      while (next < count) await call(next++);
    };
    await Promise.all(Array.from({ length: 32 }, callInTurn));
    // A drain waits for every open request.
    proxy.route({ kind: "hold" });
    await proxy.drain(programPort, 1_000);
    // This is far too short for any time limit of a caller.
    clock.advance(IDLE_MS_MAX + SWEEP_MS);
    await expect.poll(() => [socketCount(), clock.pending]).toEqual([socketsBefore, 0]);
    collectGarbage();
    return process.memoryUsage().heapUsed;
  };

  const warmBytes = await heapBytesAfter(5_000);
  expect((await heapBytesAfter(100_000)) - warmBytes).toBeLessThan(3_000_000);
  await proxy.close(0);
  program.close();
});
