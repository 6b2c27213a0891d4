// A program that calls every service in every way, without retries. It prints one line of JSON for each request.
import { Resolver } from "node:dns/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@dister/client";
import { DNS_PORT, SERVICES } from "./services.ts";

export interface CallerRequest {
  readonly startMs: number;
  readonly endMs: number;
  readonly way: string;
  readonly service: string;
  readonly error: string | undefined;
}

const PAUSE_MS = 400;
const TIMEOUT_MS = 10_000;
const client = connect({ retries: 0, onError: ({ message }) => console.log(Date.now(), message) });
const serviceFetch = client.createFetch({ retries: 0 });

const WAYS: Record<string, (service: string, init: RequestInit) => Promise<Response>> = {
  fetch: (service, init) => serviceFetch(`http://${service}/`, init),
  async balance(service, init) {
    const { host, port } = await client.balance(service);
    return fetch(`http://${host}:${port}/`, init);
  },
  async dns(service, init) {
    // A resolver that has had fast answers would shorten its time limit.
    const newResolver = (): Resolver => {
      const resolver = new Resolver({ tries: 1, timeout: TIMEOUT_MS });
      resolver.setServers([`127.0.0.1:${DNS_PORT}`]);
      return resolver;
    };
    const records = await newResolver().resolveSrv(`${service}.service.dister`);
    const { name, port } = records[Math.floor(Math.random() * records.length)]!;
    return fetch(`http://${(await newResolver().resolve4(name))[0]}:${port}/`, init);
  },
};

async function keepCalling(way: string, service: string): Promise<never> {
  for (;;) {
    await sleep(PAUSE_MS * (0.5 + Math.random()));
    const startMs = Date.now();
    const answer = await WAYS[way]!(service, { signal: AbortSignal.timeout(TIMEOUT_MS) })
      .then((response) => response.text())
      .catch(({ message, cause }: Error) => `${message} ${(cause as Error | undefined)?.message ?? ""}`);
    const error = answer === service ? undefined : answer;
    console.log(JSON.stringify({ startMs, endMs: Date.now(), way, service, error } satisfies CallerRequest));
  }
}

for (const way in WAYS) for (const { name } of SERVICES) void keepCalling(way, name);
