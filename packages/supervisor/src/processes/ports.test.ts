import { once } from "node:events";
import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { claimPort } from "./ports.ts";

/** Beside those of the programs that other tests start. */
const PORTS = { first: 28_100, count: 3 };

test("a port is chosen once while its program starts, and not while another program listens on it", async () => {
  const listening = createServer().listen(PORTS.first, "127.0.0.1");
  onTestFinished(() => void listening.close());
  await once(listening, "listening");
  const [one, other] = [await claimPort(PORTS), await claimPort(PORTS)];
  expect(new Set([one.port, other.port])).toEqual(new Set([28_101, 28_102]));
  await expect(claimPort(PORTS)).rejects.toThrow("no port from 28100 to 28102 is free");

  one.release();
  const again = await claimPort(PORTS);
  expect(again.port).toBe(one.port);
  for (const claimed of [again, other]) claimed.release();
});
