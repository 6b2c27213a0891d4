// A program that serves and registers the services in its arguments. Like most programs for Consul, it registers there only once.
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@dister/client";
import { CONSUL_PORT, consulDefinition, SERVICES } from "./services.ts";

const client = connect({ onError: ({ message }) => console.log(Date.now(), message) });

async function putAtAgent(path: string, body?: object): Promise<boolean> {
  const headers = { "x-consul-token": process.env["DISTER_TOKEN"]! };
  const request = { method: "PUT", headers, body: JSON.stringify(body) };
  const reply = await fetch(`http://127.0.0.1:${CONSUL_PORT}/v1/agent/${path}`, request).catch(() => undefined);
  if (reply?.ok === false) console.log(Date.now(), path, await reply.text());
  return reply?.ok === true;
}

async function serve(service: (typeof SERVICES)[number]): Promise<void> {
  const { kind, count, name, port } = service;
  const server = createServer((_request, response) => response.end(name)).listen(port);
  // A server refuses the second check, so after a reboot that instance has to wait for its agent.
  if (kind === "library")
    await client.register(name, server, { check: count === 1 ? "/" : `http://127.0.0.1:${port}/` });
  if (!kind.startsWith("consul")) return;
  while (!(await putAtAgent("service/register", consulDefinition(service)))) await sleep(1_000);
  if (kind === "consul-ttl") setInterval(() => void putAtAgent(`check/pass/service:${name}`), 2_000);
}

await Promise.all(SERVICES.filter(({ name }) => process.argv.includes(name)).map(serve));
