// A real HAProxy that polls `agent/health` of a node, through drains and through an outage of the servers.

import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { Child, reservePorts, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { DaemonCluster } from "./daemons.ts";

const HAPROXY = "/usr/sbin/haproxy";

/** The pages of the proxy show the result of its last check. It checks with HTTP/1.0, and without a header `Host`. */
function configOf(ports: { proxy: number; program: number; consul: number }): string {
  return `defaults
  mode http
  timeout connect 30s
  timeout client 30s
  timeout server 30s
listen stats
  bind 127.0.0.1:${ports.proxy}
  stats uri /
backend web
  option httpchk
  http-check send meth GET uri /v1/agent/health/service/name/web hdr Accept text/plain
  http-check expect status 200,429
  http-check expect rstring ^(passing|warning)$
  timeout check 30s
  server web1 127.0.0.1:${ports.program} check port ${ports.consul} inter 200ms rise 1 fall 1
`;
}

/** Starts two servers, of which the first has the Consul API, or one server and a client node that has it. */
async function startCluster(
  role: "client" | "server",
  consul: number,
): Promise<{ cluster: DaemonCluster; other: number }> {
  const isServer = role === "server";
  const cluster = await DaemonCluster.start(isServer ? 2 : 1, (name) => [
    "--ChecksDampingMs=0",
    ...(isServer && name === "node1" ? [`--ConsulPort=${consul}`] : []),
  ]);
  onTestFinished(() => cluster.close());
  if (!isServer) await cluster.add({ Role: "client", Name: "web1", Consul: { port: consul } });
  return { cluster, other: isServer ? 1 : 0 };
}

test.runIf(existsSync(HAPROXY)).each(["client", "server"] as const)(
  "HAProxy follows a drain and a program at a %s node, also while there is no leader",
  async (role) => {
    const [proxy, program, consul] = (await reservePorts(3)) as [number, number, number];
    const { cluster, other } = await startCluster(role, consul);
    const web = createServer((_request, response) => response.end());
    const startWeb = () => once(web.listen(program, "127.0.0.1"), "listening");
    onTestFinished(() => void web.close());
    await startWeb();
    const call = (path: string, init?: RequestInit) => fetch(`http://127.0.0.1:${consul}/v1/${path}`, init);
    const put = (path: string, body = {}) =>
      until(async () => (await call(`agent/${path}`, { method: "PUT", body: JSON.stringify(body) })).ok);
    await put("service/register", { Name: "web", Check: { HTTP: `http://127.0.0.1:${program}/`, Interval: "1s" } });

    const config = join(cluster.slots[0]!.directory, "haproxy.cfg");
    writeFileSync(config, configOf({ proxy, program, consul }));
    const haproxy = new Child([HAPROXY, "-db", "-f", config]);
    onTestFinished(() => void haproxy.process.kill());
    const seen = async (): Promise<string> => {
      const table = await fetch(`http://127.0.0.1:${proxy}/;csv`).then((reply) => reply.text(), String);
      const [names = [], ...rows] = table.split("\n").map((line) => line.split(","));
      const row = rows.find(([, server]) => server === "web1") ?? [];
      return `${row[names.indexOf("status")]} ${row[names.indexOf("check_code")]}`;
    };
    const becomes = (state: string) => until(async () => (await seen()) === state);
    const loseLeader = async (): Promise<void> => {
      await cluster.kill(other);
      await until(async () => (await call("kv/a")).status === 500);
    };

    await becomes("UP 200");
    await put("maintenance?enable=true");
    await becomes("DOWN 503");
    await loseLeader();
    expect(await (await call("agent/health/service/id/web?format=text")).text()).toBe("maintenance");
    await becomes("DOWN 503");

    await cluster.run(other).prints(/"node started/);
    await until(async () => (await call("kv/a")).status === 404);
    await put("maintenance?enable=false");
    await becomes("UP 200");
    await loseLeader();
    expect((await call("agent/health/service/id/web")).status).toBe(200);
    await once(web.close(), "close");
    await becomes("DOWN 503");
    await startWeb();
    await becomes("UP 200");
  },
);
