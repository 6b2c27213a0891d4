// A program on a machine that calls the service `web` with the library all the time. It reports over HTTP what it and its node see.

import { createServer } from "node:http";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "@dister/client";
import { balancedAddresses, dnsAddresses } from "../../../chaos/src/lan.ts";
import { CALLER_PORT, type CallerReport } from "./caller.ts";
import { CONSUL_PORTS } from "./machines.ts";

const PAUSE_MS = 50;
const ANSWER_MS = 500;

const dister = connect();
let requests: CallerReport["requests"] = [];
const fetchService = dister.createFetch({
  fetch: (url, init) => {
    requests.push(new URL(new Request(url).url).hostname);
    return fetch(url, init);
  },
});

async function request(): Promise<void> {
  try {
    await (await fetchService("http://web/")).text();
  } catch {
    requests.push(null);
  }
}

/** A source that is late gives no address, and does not hold up the others. */
function addressesFrom(source: Promise<string[]>): Promise<string[]> {
  return Promise.race([source.catch(() => []), delay(ANSWER_MS, [])]);
}

async function report(): Promise<CallerReport> {
  const [dns, balance, consul] = await Promise.all([
    addressesFrom(dnsAddresses()),
    addressesFrom(balancedAddresses()),
    addressesFrom(dnsAddresses(CONSUL_PORTS.dns)),
  ]);
  const ended = requests;
  requests = [];
  return { answers: { dns, balance, consul }, requests: ended };
}

createServer((_, reply) => void report().then((one) => reply.end(JSON.stringify(one)))).listen(CALLER_PORT, () =>
  console.log("ready"),
);
for (;;) {
  void request();
  await delay(PAUSE_MS);
}
