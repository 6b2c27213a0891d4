import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { isLocalAddress } from "@dister/testing/internal";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { Chance } from "../chance.ts";
import { between, Links } from "./link.ts";
import { PeerProxy } from "./proxy.ts";

// The id of node 0, which connects; node 1 is an echo server.
const ID = Buffer.from("5F1C0A77E3B2D964", "hex");
const PORT = 24_166;
const ADVERTISED = `127.77.${process.pid % 250}.1`;
const REAL = `127.77.${process.pid % 250}.101`;

let links: Links;
let proxy: PeerProxy;
let echo: Server;
let accepted: Socket[];

beforeEach(async () => {
  links = new Links();
  accepted = [];
  echo = createServer((socket) => {
    accepted.push(socket);
    socket.on("error", () => {});
    socket.pipe(socket);
  });
  await new Promise<void>((resolve) => echo.listen(PORT, REAL, resolve));
  proxy = new PeerProxy({ links, chance: new Chance(1), ids: () => [ID, undefined] });
  await proxy.listen([{ node: 1, advertised: ADVERTISED, real: REAL }], [PORT]);
});

afterEach(async () => {
  links.clear();
  for (const socket of accepted) socket.destroy();
  await proxy.close();
  await new Promise((resolve) => echo.close(resolve));
});

async function connectNode(): Promise<{
  socket: Socket;
  received: () => string;
  receives: (text: string) => Promise<void>;
}> {
  const socket = connect(PORT, ADVERTISED).on("error", () => {});
  let output = "";
  socket.on("data", (bytes) => {
    output += String(bytes);
  });
  // Sends the handshake in two parts, neither of which has the complete id.
  socket.write(Buffer.concat([Buffer.from("preface"), ID.subarray(0, 3)]));
  while (!output.includes("preface")) await once(socket, "data");
  output = "";
  socket.write(Buffer.concat([ID.subarray(3), Buffer.from("hello;")]));
  const receives = async (text: string): Promise<void> => {
    while (!output.includes(text)) await once(socket, "data");
  };
  return { socket, received: () => output, receives };
}

/** Waiting time for bytes that must not arrive. A slow machine cannot make a test fail. */
const NO_DATA_MS = 50;

/** Waits for a round trip on a second connection: by then all earlier bytes have arrived. */
async function roundTrip(): Promise<void> {
  const { socket, receives } = await connectNode();
  socket.write("turn");
  await receives("turn");
  socket.destroy();
}

describe.runIf(await isLocalAddress("127.0.0.2"))("PeerProxy", () => {
  it("the proxy passes bytes in both directions", async () => {
    const { socket, receives } = await connectNode();
    await receives("hello;");
    socket.write("how are you");
    await receives("how are you");
    socket.destroy();
  });

  it.each([
    ["forward", [{ from: 0, to: 1 }]],
    ["backward", [{ from: 1, to: 0 }]],
    ["both directions", between([0], [1])],
  ] as const)("bytes on a cut link (%s) arrive when it heals", async (_, cut) => {
    const { socket, received, receives } = await connectNode();
    socket.write("before;");
    await receives("before;");
    const undo = links.add(cut, { cut: true });
    socket.write("after");
    await new Promise((resolve) => setTimeout(resolve, NO_DATA_MS));
    expect(received()).toMatch(/before;$/);
    undo();
    await receives("before;after");
    socket.destroy();
  });

  it.each([
    ["forward", [{ from: 0, to: 1 }]],
    ["backward", [{ from: 1, to: 0 }]],
  ] as const)("a handshake on a cut link (%s) gets no reply until it heals", async (_, cut) => {
    const undo = links.add(cut, { cut: true });
    const { socket, received, receives } = await connectNode();
    await new Promise((resolve) => setTimeout(resolve, NO_DATA_MS));
    expect(received()).toBe("");
    undo();
    await receives("hello;");
    socket.destroy();
  });

  it.each([
    ["a blocked port", { cut: true, port: PORT }, "small"],
    ["a link that drops large packets", { packetBytesMax: 1_400 }, "L".repeat(1_401)],
  ] as const)("%s holds back the lost bytes and all later ones until it heals", async (_, fault, lost) => {
    const { socket, received, receives } = await connectNode();
    await receives("hello;");
    const undo = links.add([{ from: 0, to: 1 }], fault);
    for (const piece of [lost, "later"]) {
      socket.write(piece);
      await new Promise((resolve) => setTimeout(resolve, NO_DATA_MS));
    }
    expect(received()).toMatch(/hello;$/);
    undo();
    await receives(`${lost}later`);
    socket.destroy();
  });

  it("small packets pass, as do connections to other ports and those that the other node dials", async () => {
    links.add(between([0], [1]), { packetBytesMax: 1_400 });
    links.add(between([0], [1]), { cut: true, port: PORT + 1 });
    links.add([{ from: 1, to: 0 }], { cut: true, port: PORT });
    await roundTrip();
  });

  it("the backlog of a slow link passes when the fault ends", async () => {
    const { socket, receives } = await connectNode();
    await receives("hello;");
    const undo = links.add([{ from: 0, to: 1 }], { bytesPerSecond: 0.001 });
    socket.write("backlog");
    await new Promise((resolve) => setTimeout(resolve, NO_DATA_MS));
    undo();
    await receives("backlog");
    socket.destroy();
  });

  it("a connection to a closed port is reset", async () => {
    for (const socket of accepted) socket.destroy();
    await new Promise((resolve) => echo.close(resolve));
    const socket = connect(PORT, ADVERTISED);
    socket.on("error", () => {});
    await new Promise((resolve) => socket.once("close", resolve));
  });

  it("bytes stay in order on a link with a variable delay", async () => {
    const { socket, receives } = await connectNode();
    links.add([{ from: 0, to: 1 }], { delayMs: 5, jitterMs: 30 });
    const pieces = Array.from({ length: 20 }, (_, i) => `${i};`);
    for (const piece of pieces) {
      socket.write(piece);
      await new Promise((resolve) => setImmediate(resolve));
    }
    await receives(pieces.join(""));
    socket.destroy();
  });

  it("a reset ends the connections of a pair, and new ones succeed", async () => {
    const { socket } = await connectNode();
    await roundTrip();
    socket.on("error", () => {});
    const closed = new Promise((resolve) => socket.once("close", resolve));
    expect(proxy.reset([{ from: 1, to: 0 }])).toBe(0);
    expect(proxy.reset(between([0], [1]))).toBeGreaterThan(0);
    await closed;
    await roundTrip();
  });

  it("the end of a connection passes, but not on a cut link", async () => {
    const { socket } = await connectNode();
    await roundTrip();
    const ended = once(accepted[0]!, "end");
    const undo = links.add(between([0], [1]), { cut: true });
    socket.end();
    let isOver = false;
    void ended.then(() => {
      isOver = true;
    });
    await new Promise((resolve) => setTimeout(resolve, NO_DATA_MS));
    expect(isOver).toBe(false);
    undo();
    await ended;
  });
});
