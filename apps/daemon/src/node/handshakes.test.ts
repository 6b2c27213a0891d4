import type { NodeInfo } from "@dister/types";
import { expect, test, vi } from "vitest";
import { Handshakes } from "./handshakes.ts";

const ADDRESS = { host: "127.0.0.1", named: true };
const peer = (id: string, name: string) => ({ id, name }) as NodeInfo;

test("a node learns of the peers that connected while its data was being opened", () => {
  const starting = { observe: vi.fn() };
  const node = { observe: vi.fn() };
  const handshakes = new Handshakes(starting);
  handshakes.observe(peer("A", "outdated"), ADDRESS);
  handshakes.observe(peer("A", "early"), ADDRESS);
  handshakes.attach(node);
  handshakes.started();
  handshakes.observe(peer("B", "late"), ADDRESS);
  expect(node.observe.mock.calls).toEqual([
    [peer("A", "early"), ADDRESS],
    [peer("B", "late"), ADDRESS],
  ]);
  expect(starting.observe).toHaveBeenCalledTimes(2);
});
