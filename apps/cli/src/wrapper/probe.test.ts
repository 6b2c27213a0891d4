import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { probe } from "./probe.ts";

test.each([
  ["a pause of dister run does not use up the time of a start", 1, undefined],
  ["a program that keeps failing uses up the time of its start", 5, "status 500"],
])("%s", async (_name, failureCount, expected) => {
  let requestCount = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => requestCount * 3_600_000);
  const server = createServer((_request, response) =>
    response.writeHead(++requestCount > failureCount ? 200 : 500).end(),
  );
  onTestFinished(() => void [clock.mockRestore(), server.close()]);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  expect(await probe({ check: "/", host: undefined, port }, 5_000, new AbortController().signal)).toBe(expected);
});
