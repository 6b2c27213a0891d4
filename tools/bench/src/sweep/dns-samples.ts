// The samples of DNS, by the type of the question. Most follow a change, so that no cache has the answer.

import { fixed, type Sample, type Samples } from "./sample.ts";
import { addressAt, any, anyService, catalogNode, changeWeb, newName } from "./state.ts";

export const DNS_TYPES = { A: 1, NS: 2, SOA: 6, PTR: 12, TXT: 16, SRV: 33 } as const;

export interface Question {
  readonly name: string;
}

/** The answer has the records that fit into a datagram, so its size is fixed. */
function ofWeb(name: string): Sample<Question> {
  return fixed((site) => changeWeb(site).then(() => ({ name })));
}

function ofMachine(nameAt: (at: number) => string): Sample<Question> {
  return fixed(async (site) => {
    const at = any(site, "machines");
    await site.consul("PUT catalog/register", catalogNode(site, `m${at}`, at));
    return { name: nameAt(at) };
  });
}

export const DNS_SAMPLES: Samples<Question, keyof typeof DNS_TYPES> = {
  "A, a service": fixed((site) => ({ name: `${anyService(site)}.service.dister` })),
  "A, web": ofWeb("web.service.dister"),
  "A, web by tag": ofWeb("even.web.service.dister"),
  "A, a node": ofMachine((at) => `m${at}.node.dister`),
  "A, an address": fixed(() => ({ name: "7f000001.addr.dister" })),
  "A, a missing name": fixed((site) => ({ name: `${newName(site)}.service.dister`, mayBeEmpty: true })),
  "SRV, a service": fixed((site) => ({ name: `${anyService(site)}.service.consul` })),
  "SRV, web": ofWeb("web.service.consul"),
  TXT: ofMachine((at) => `m${at}.node.dister`),
  PTR: ofMachine((at) => `${addressAt(at).split(".").toReversed().join(".")}.in-addr.arpa`),
  SOA: fixed(() => ({ name: "dister" })),
  NS: fixed(() => ({ name: "dister" })),
};
