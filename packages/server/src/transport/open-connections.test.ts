import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import { TurnScheduler } from "@dister/model/scheduling";
import { ManualClock } from "@dister/testing";
import { LIMITS, type Scheduler } from "@dister/types";
import { afterEach, expect, it } from "vitest";
import { Accounts } from "../dispatch/accounts.ts";
import { OpenConnections } from "./open-connections.ts";

const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0)) close();
});

/** Starts a server with a file descriptor limit. */
async function serve(listener: RequestListener, openFilesMax?: number, scheduler?: Scheduler) {
  const clock = new ManualClock();
  const connections = new OpenConnections({
    accounts: new Accounts(clock, { openFilesMax }),
    scheduler: scheduler ?? new TurnScheduler(clock),
  });
  const server = connections.attach(createServer(connections.serialize(listener)));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  closers.push(() => server.close());
  const open = async (): Promise<Socket> => {
    const socket = connect({ port: (server.address() as AddressInfo).port, host: "127.0.0.1" });
    closers.push(() => socket.destroy());
    await once(socket, "connect");
    return socket.on("error", () => undefined).setEncoding("latin1");
  };
  return { clock, open };
}

const get = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`;
const closed = (socket: Socket): Promise<unknown> => once(socket.resume(), "close");

it("pipelined HTTP requests are handled one at a time and in order", async () => {
  const paths: string[] = [];
  const { open } = await serve((request, response) => {
    paths.push(request.url!);
    if (request.url === "/first") setImmediate(() => setImmediate(() => response.end(`so far ${paths.join()}.`)));
    else response.end("last.");
  });
  const socket = await open();
  socket.write(get("/first") + get("/second"));
  let got = "";
  for await (const chunk of socket) {
    got += chunk;
    if (got.endsWith("last.")) break;
  }
  expect(got).toMatch(/so far \/first\..*last\.$/s);
  expect(paths).toEqual(["/first", "/second"]);
});

it("a liveness probe is answered while all other requests wait for their turn", async () => {
  const busy = { isBusy: true, next: () => new Promise<void>(() => {}) };
  const paths: string[] = [];
  const { open } = await serve(({ url }, response) => response.end(String(paths.push(url!))), undefined, busy);
  (await open()).write(get("/api/v1/services"));
  const probe = await open();
  probe.write(get("/health/live"));
  await once(probe, "data");
  expect(paths).toEqual(["/health/live"]);
});

it("silent connections do not displace a new one whose request waits for its turn", async () => {
  const [asked, turn] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const next = (): Promise<void> => {
    asked.resolve();
    return turn.promise;
  };
  const { open } = await serve((_, response) => response.end("served"), 24, { isBusy: true, next });
  const waiting = await open();
  waiting.write(get("/"));
  await asked.promise;
  const firstSilent = closed(await open());
  for (let count = 0; count < 8; count++) await open();
  await firstSilent;
  turn.resolve();
  expect(waiting.destroyed).toBe(false);
  expect(await once(waiting, "data")).toEqual([expect.stringContaining("served")]);
});

it("an HTTP connection with too many pipelined requests is closed", async () => {
  let begun = 0;
  const first = Promise.withResolvers<number>();
  const { open } = await serve(() => first.resolve(begun++));
  const socket = await open();
  socket.write(get("/"));
  await first.promise;
  socket.write(get("/").repeat(LIMITS.httpPipelinedMax + 1));
  await closed(socket);
  expect(begun).toBe(1);
});

it("a new HTTP connection beyond the limit closes the oldest one, even if that is active", async () => {
  const begun = Promise.withResolvers<void>();
  const { open } = await serve(() => begun.resolve(), 12);
  const first = await open();
  const second = await open();
  first.write(get("/"));
  await begun.promise;
  const third = await open();
  await closed(first);
  expect([second.destroyed, third.destroyed]).toEqual([false, false]);
});

it("requests that arrive together on many connections leave turns to timers", async () => {
  let handled = 0;
  let inTurn = 0;
  let mostInTurn = 0;
  const { clock, open } = await serve((_request, response) => {
    clock.advance(1);
    if (inTurn++ === 0) setTimeout(() => (inTurn = 0));
    mostInTurn = Math.max(mostInTurn, inTurn);
    handled++;
    response.end();
  });
  const sockets = await Promise.all(Array.from({ length: 200 }, open));
  for (const socket of sockets) socket.write(get("/"));
  await Promise.all(sockets.map((socket) => once(socket, "data")));
  expect([handled, mostInTurn < 100]).toEqual([200, true]);
});
