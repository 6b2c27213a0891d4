import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { reservePorts } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { differencesOf } from "./consul-comparison/compare.ts";
import { DIFFERENCES } from "./consul-comparison/differences.ts";
import { names } from "./consul-comparison/dns-cases.ts";
import * as keys from "./consul-comparison/key-cases.ts";
import { type Exchange, Recorder } from "./consul-comparison/recorder.ts";
import * as services from "./consul-comparison/service-cases.ts";
import { DaemonCluster } from "./daemons.ts";
import { Consul, HAS_CONSUL } from "./real-consul.ts";

/** They share one cluster, and each removes its services and sessions, except the last. */
const CASES = [
  ...[services.status, services.unsupportedRoutes],
  ...[keys.keys, keys.transactions, keys.sessions, keys.locks, keys.blockingKeys, keys.wrongRequests],
  ...[services.registrations, services.refusedRegistrations, services.checks, services.maintenance, services.probes],
  ...[services.sessionChecks, services.catalog, services.filters, services.blockingServices],
  names,
];

test.skipIf(!HAS_CONSUL)("dister differs from Consul only as listed", async () => {
  const web = await startWeb();
  const consul = await startConsul();
  const dister = await startDister();
  const [expected, actual] = await Promise.all([record(consul, web), record(dister, web)]);
  const found = differencesOf(expected, actual);
  const patterns = DIFFERENCES.flatMap(({ lines }) => lines);
  const unlisted = found.filter((line) => !patterns.some((pattern) => pattern.test(line)));
  const gone = patterns.filter((pattern) => !found.some((line) => pattern.test(line)));
  expect({ unlisted, gone }).toEqual({ unlisted: [], gone: [] });
});

async function record(agent: Recorder, web: string): Promise<Exchange[]> {
  agent.set("web", web);
  await agent.until("health/state/passing", (text) => text.includes("node2"));
  for (const run of CASES) await run(agent);
  return agent.exchanges;
}

async function startConsul(): Promise<Recorder> {
  const consul = await Consul.start();
  onTestFinished(() => consul.stop());
  return new Recorder(consul.ports);
}

/** The server `node1`, and the client node `node2` that gets the requests. */
async function startDister(): Promise<Recorder> {
  const [http, dns] = (await reservePorts(2)) as [number, number];
  const cluster = new DaemonCluster();
  onTestFinished(() => cluster.close());
  // A slow machine must not look like a failed one.
  const config = { Agent: { leaseMs: 300_000 }, Checks: { dampingMs: 0 } };
  await cluster.bootstrap(1, () => config);
  await cluster.add({ ...config, Role: "client", Consul: { port: http }, Dns: { port: dns } });
  return new Recorder({ http, dns });
}

/** Replies with the status that is its path. @returns its address. */
async function startWeb(): Promise<string> {
  const web = createServer(({ url = "" }, response) =>
    response.writeHead(Number(url.slice(1)), { location: "/200" }).end(),
  );
  await once(web.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void web.close());
  return `127.0.0.1:${(web.address() as AddressInfo).port}`;
}
