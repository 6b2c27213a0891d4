// `dister run` on a machine that was cloned, or that had another address at its last start. The scenario of tools/chaos has real machines.

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { until } from "@dister/testing/internal";
import { expect, test } from "vitest";
import { supervisedServices } from "./supervised.ts";

const { node, directory, startRun, startService, instancesOf, savedText } = await supervisedServices();
/** An address for documentation. Nothing connects to it, because a worker has no port. */
const ELSEWHERE = "192.0.2.1";
const WORKER = ["--protocol", "none"];

test("a clone with the same --host waits until the original has ended", async () => {
  const options = [...WORKER, "--host", ELSEWHERE];
  const original = await startService("cloned", 1, ...options);
  const leases = async () => (await node.client.services.get("cloned"))?.instances.map(({ lease }) => lease);
  const before = await leases();
  // With other URLs, the clone does not notice that the original is on the same machine.
  const clone = startRun("cloned", options, { DISTER_URL: `${node.url},${node.url}` });
  await until(() => clone.output.err.includes(`${ELSEWHERE} already runs cloned`));
  expect(await leases()).toEqual(before);
  await original.stop();
  await until(() => clone.output.err.includes("as passing"));
});

test("a remembered address that the machine does not have is replaced before the instance registers", async () => {
  await (await startService("moved", 1, ...WORKER)).stop();
  writeFileSync(
    join(directory, "state/moved.json"),
    savedText("moved").replace(/"host":"[^"]+"/, `"host":"${ELSEWHERE}"`),
  );
  let isReachable = false;
  const gate = createServer((socket) => {
    if (isReachable) pipeline(socket, connect(Number(new URL(node.url).port), "127.0.0.1"), socket, () => {});
    else socket.destroy();
  }).unref();
  await once(gate.listen(0, "127.0.0.1"), "listening");
  const { output } = startRun("moved", WORKER, { DISTER_URL: `127.0.0.1:${(gate.address() as AddressInfo).port}` });
  await until(() => output.err.includes("starting with the saved version"));
  isReachable = true;
  await until(() => output.err.includes("as passing"));
  expect(await instancesOf("moved")).toMatchObject([{ host: "127.0.0.1" }]);
  expect(savedText("moved")).not.toContain(ELSEWHERE);
});
