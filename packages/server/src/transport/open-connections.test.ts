import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import { ManualClock } from "@dister/testing";
import { LIMITS } from "@dister/types";
import { afterEach, expect, it } from "vitest";
import { OpenConnections } from "./open-connections.ts";

const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0)) close();
});

/** Starts a server with a file descriptor limit. */
async function serve(listener: RequestListener, openFilesMax?: number) {
  const clock = new ManualClock();
  const connections = new OpenConnections(clock, openFilesMax);
  const server = connections.attach(createServer(connections.serialize(listener)));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  closers.push(() => server.close());
  const open = async (localAddress = "127.0.0.1"): Promise<Socket> => {
    const socket = connect({ port: (server.address() as AddressInfo).port, host: "127.0.0.1", localAddress });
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

it("an HTTP connection with too many pipelined requests is closed", async () => {
  let begun = 0;
  const { open } = await serve(() => void begun++);
  const socket = await open();
  socket.write(get("/").repeat(LIMITS.httpPipelinedMax + 2));
  await closed(socket);
  expect(begun).toBe(1);
});

it("a new HTTP connection beyond the limit closes an unused one, then the least recently used", async () => {
  const { open } = await serve((_request, response) => void response.end("ok"), 18);
  const used = [await open(), await open()];
  for (const socket of used) {
    socket.write(get("/"));
    await once(socket, "data");
  }
  const unused = await open();
  const fourth = await open();
  await closed(unused);
  fourth.write(get("/"));
  await once(fourth, "data");
  await open();
  await closed(used[0]!);
  expect([used[1]!.destroyed, fourth.destroyed]).toEqual([false, false]);
});

it("a new HTTP connection beyond the limit closes one of the address with the most, which has at most half", async () => {
  const { open } = await serve(() => undefined, 12);
  const [first, second] = [await open("127.0.0.2"), await open("127.0.0.2")];
  const other = await open("127.0.0.3");
  const third = await open("127.0.0.2");
  await closed(first);
  await open("127.0.0.4");
  await open("127.0.0.5");
  await closed(second);
  expect([other.destroyed, third.destroyed]).toEqual([false, false]);
});

it("a new HTTP connection is rejected with 503 if all others are active, unless one has a long request", async () => {
  const begun = Promise.withResolvers<void>();
  const { clock, open } = await serve(() => begun.resolve(), 3);
  const busy = await open();
  busy.write(get("/"));
  await begun.promise;
  const refused = await open();
  const [reply] = await once(refused, "data");
  expect(reply).toMatch(/^HTTP\/1\.1 503 .*retry-after: 1\r\n.*DISTER_ERR_BUSY/s);
  clock.advance(10_001);
  await open();
  await closed(busy);
});
