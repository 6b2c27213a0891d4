import type { Recorder } from "./recorder.ts";
import { REGISTER, TTL } from "./service-cases.ts";

const MANY = 40;
const SERVICES = [
  { Name: "site", ID: "site-1", Address: "127.0.0.2", Port: 80, Tags: ["Primary", "v1.2"] },
  { Name: "site", ID: "site-2", Address: "127.0.0.3", Port: 81, Check: { TTL, Status: "warning" } },
  { Name: "site", ID: "site-3", Address: "127.0.0.4", Port: 82, Tags: ["down"], Check: { TTL } },
  { Name: "heavy", Address: "127.0.0.5", Port: 80, Weights: { Passing: 10, Warning: 1 } },
  { Name: "local", Port: 80 },
  { Name: "six", Address: "::1", Port: 80 },
  { Name: "down", Address: "127.0.0.6", Check: { TTL } },
  { Name: "MixedCase", Address: "127.0.0.7" },
  { Name: "under_score", Address: "127.0.0.8" },
  { Name: "dotted.name", Address: "127.0.0.9" },
  { Name: "outside", Address: "db.invalid", Port: 80 },
  { Name: "alias", Address: "heavy.service.consul", Port: 80 },
  { Name: "dangling", Address: "none.service.consul", Port: 80 },
  ...Array.from({ length: MANY }, (_, n) => ({ Name: "many", ID: `many-${n}`, Address: `127.0.1.${n}`, Port: 80 })),
];

/** Types by name, without the domain. */
const QUESTIONS = {
  "site.service": "A AAAA SRV ANY TXT CNAME MX",
  "SITE.Service": "A SRV",
  "site.service.dc1": "A SRV",
  "site.service.dc2": "A",
  "primary.site.service": "A SRV",
  "v1.2.site.service": "A",
  "down.site.service": "A",
  "none.site.service": "A",
  "_site._tcp.service": "SRV A",
  "_site._primary.service": "SRV",
  "_site._tcp": "SRV",
  "_site._udp.service": "SRV",
  "heavy.service": "SRV",
  "local.service": "A SRV",
  "six.service": "A AAAA SRV",
  "down.service": "A SRV",
  "none.service": "A SRV",
  "mixedcase.service": "A",
  "under_score.service": "A",
  "dotted.name.service": "A",
  "outside.service": "A AAAA CNAME SRV",
  "alias.service": "A AAAA SRV",
  "dangling.service": "A",
  "consul.service": "A SRV",
  "store.service": "A SRV",
  "node2.node": "A AAAA SRV",
  "NODE1.node.dc1": "A",
  "far.node": "A TXT ANY",
  "named.node": "A",
  "none.node": "A",
  "7f000002.addr.dc1": "A AAAA",
  "00000000000000000000000000000001.addr.dc1": "AAAA",
  "zz.addr": "A",
  "site.query": "A",
  "site.connect": "A",
  service: "A",
  nothing: "A",
};

export async function names(agent: Recorder): Promise<void> {
  const Service = { Service: "store", Port: 80 };
  await agent.prepare("PUT catalog/register", { Node: "far", Address: "127.0.0.30", NodeMeta: { rack: "a" }, Service });
  await agent.prepare("PUT catalog/register", { Node: "named", Address: "host.invalid" });
  for (const service of SERVICES) await agent.prepare(REGISTER, service);
  // An agent can answer from a cache, which receives the changes in their order.
  await agent.untilResolved("many.service.consul", MANY);
  for (const [name, types] of Object.entries(QUESTIONS)) await agent.ask(`${name}.consul`, types);
  await agent.ask("consul", "SOA NS A");
  await agent.ask("site.service.consul", "A SRV", "tcp");
  await agent.ask("many.service.consul", "A", "tcp");
  for (const last of [30, 5, 99]) await agent.ask(`${last}.0.0.127.in-addr.arpa`, "PTR");
  await agent.ask(`1${".0".repeat(31)}.ip6.arpa`, "PTR");
  await agent.ask("other.invalid", "A");
}
