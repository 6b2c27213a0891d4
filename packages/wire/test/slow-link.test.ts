import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { until } from "@dister/testing/internal";
import { ENTRY_KIND, type RaftMessage } from "@dister/types";
import { expect, onTestFinished, test } from "vitest";
import type { TcpPeers } from "../src/index.ts";
import { A, B, open } from "./lab.ts";

/** Starts a relay to a port that passes 1 KiB every 10 ms until `isSlow` is false. */
async function slowRelay(port: number, isSlow: (bytes: number) => boolean): Promise<number> {
  const forward = async (socket: Socket): Promise<void> => {
    const onward = connect(port, "127.0.0.1").on("error", () => socket.destroy());
    onward.pipe(socket.on("error", () => onward.destroy()));
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
      for (let at = 0; at < chunk.length; at += 1_024) {
        onward.write(chunk.subarray(at, at + 1_024));
        if (isSlow(chunk.length)) await new Promise((resolve) => setTimeout(resolve, 10));
      }
    }
  };
  const relay = createServer((socket) => void forward(socket).catch(() => undefined));
  onTestFinished(() => void relay.close());
  await once(relay.listen(0, "127.0.0.1"), "listening");
  return (relay.address() as AddressInfo).port;
}

async function recording(id: string): Promise<{ peers: TcpPeers; events: string[] }> {
  const peers = await open(id);
  const events = [] as string[];
  onTestFinished(() => peers.close());
  peers.bind({
    message: (_from, { type }) => events.push(type),
    peerUp: () => {},
    peerDown: () => {},
    peerProgress: (peer) => events.push(`progress ${peer}`),
    snapshot: () => Promise.reject(new Error("none")),
  });
  return { peers, events };
}

test("both ends report the progress of a large message on a slow link before it has arrived", async () => {
  const a = await recording(A);
  const b = await recording(B);
  const { raft, repl } = b.peers.ports();
  const ports = { raft, repl: await slowRelay(repl, () => a.events.length < 2), api: 0 };
  a.peers.setPeer(B, { host: "127.0.0.1", ports });
  const entry = { index: 1, term: 1, r: 0, kind: ENTRY_KIND.command, payload: new Uint8Array(1024 * 1024) };
  const append: RaftMessage = { type: "append", term: 1, prev: { index: 0, term: 0 }, entries: [entry], commit: 0 };
  a.peers.send(B, [append]);
  await until(() => b.events.includes("append"), "the message arrives");
  expect(a.events.slice(0, 2)).toEqual([`progress ${B}`, `progress ${B}`]);
  expect(b.events[0]).toBe(`progress ${A}`);
});

test("an idle member sends packets above the usual size on the repl port", async () => {
  const a = await recording(A);
  const b = await recording(B);
  const { raft, repl } = b.peers.ports();
  let largest = 0;
  const measure = (bytes: number): boolean => {
    largest = Math.max(largest, bytes);
    return false;
  };
  a.peers.setPeer(B, { host: "127.0.0.1", ports: { raft, repl: await slowRelay(repl, measure), api: 0 } });
  await until(() => largest > 1_500, "a large ping");
  expect(largest).toBeGreaterThan(1_500);
});
