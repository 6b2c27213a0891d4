// The samples of the Consul API, by route.

import { type Exclusions, fixed, growing, type Prepared, type Samples } from "./sample.ts";
import type { Site } from "./site.ts";
import {
  any,
  anyKey,
  anyMachine,
  anyService,
  batchKeys,
  catalogNode,
  changeWeb,
  NODE,
  newName,
  newValue,
  ownService,
  POLICY_RULES,
  range,
  write,
} from "./state.ts";

export interface ConsulCall {
  /** What follows the route in the URL. */
  readonly rest?: string;
  readonly body?: unknown;
}

export const EXCLUDED_ROUTES: Exclusions = {
  "ends or reconfigures the node": ["PUT agent/leave", "PUT agent/reload", "PUT agent/token/"],
  "needs a client node": ["PUT agent/force-leave/", "GET agent/dister-briefing", "PUT agent/dister-confirm"],
};

const afterChange = (rest: string) => (site: Site) => changeWeb(site).then((): ConsulCall => ({ rest }));
const anyOwn = (site: Site): string => `own${any(site, "ownServices")}`;
const addSession = async (site: Site) => (await site.consul<{ ID: string }>("PUT session/create", { TTL: "1h" })).ID;
const newToken = (site: Site) => ({ Policies: [{ Name: `policy${any(site, "policies")}` }] });
const newPolicy = (site: Site) => ({ Name: newName(site), Rules: POLICY_RULES });
const newCheck = (site: Site) => ({ Name: newName(site), ServiceID: anyOwn(site), TTL: "24h" });
const addPolicy = async (site: Site) => (await site.consul<{ ID: string }>("PUT acl/policy", newPolicy(site))).ID;
const addToken = async (site: Site) =>
  (await site.consul<{ AccessorID: string }>("PUT acl/token", newToken(site))).AccessorID;

async function ofSession(site: Site): Promise<Prepared<ConsulCall>> {
  const id = await addSession(site);
  return { rest: id, undo: () => site.consul(`PUT session/destroy/${id}`) };
}

async function ofPolicy(site: Site): Promise<Prepared<ConsulCall>> {
  const id = await addPolicy(site);
  return { rest: id, undo: () => site.consul(`DELETE acl/policy/${id}`) };
}

async function ofToken(site: Site): Promise<Prepared<ConsulCall>> {
  const id = await addToken(site);
  return { rest: id, undo: () => site.consul(`DELETE acl/token/${id}`) };
}

function ofCheck(site: Site): Prepared<ConsulCall> {
  const rest = `service:${anyOwn(site)}`;
  return { rest, undo: () => site.consul(`PUT agent/check/pass/${rest}`) };
}

const KEYS: Samples<ConsulCall> = {
  "GET kv/": fixed((site) => ({ rest: anyKey(site) })),
  "GET kv/, all keys": growing((site) => write(site, [anyKey(site)]).then(() => ({ rest: "app/?recurse" }))),
  "GET kv/, all names": growing((site) => write(site, [anyKey(site)]).then(() => ({ rest: "app/?keys" }))),
  "GET kv/, folders": growing(() => ({ rest: "app/?keys&separator=/" })),
  "PUT kv/": fixed((site) => ({ rest: anyKey(site), body: newValue(site) })),
  "PUT kv/, a lock": fixed(async (site) => {
    const { rest: id, undo } = await ofSession(site);
    return { rest: `${newName(site)}?acquire=${id}`, body: "", undo: undo! };
  }),
  "DELETE kv/": fixed(async (site) => ({ rest: (await write(site, [newName(site)]))[0] })),
  "DELETE kv/, a prefix": growing((site) => write(site, batchKeys(site)).then(() => ({ rest: "batch/?recurse" }))),
  "PUT txn": growing((site) => ({
    body: range(12 * site.scale).map((at) => ({
      KV: { Verb: "set", Key: `batch/k${at}`, Value: btoa(newValue(site)) },
    })),
  })),
  "PUT session/create": fixed((site) => ({
    body: { TTL: "1h" },
    undo: ({ ID }: { ID: string }) => site.consul(`PUT session/destroy/${ID}`),
  })),
  "PUT session/renew/": fixed(ofSession),
  "PUT session/destroy/": fixed(async (site) => ({ rest: await addSession(site) })),
  "GET session/info/": fixed(ofSession),
  "GET session/list": growing(() => ({})),
  "GET session/node/": growing(() => ({ rest: NODE })),
};

const CATALOG: Samples<ConsulCall> = {
  "GET health/service/": fixed((site) => ({ rest: anyService(site) })),
  "GET health/service/, web": growing(afterChange("web?passing")),
  "GET health/service/, web with a filter": growing(afterChange("web?filter=Service.Port==1000")),
  "GET health/checks/": growing(afterChange("web")),
  "GET health/node/": fixed((site) => afterChange(anyMachine(site))(site)),
  "GET health/state/": growing(afterChange("any")),
  "GET health/state/, none is critical": fixed(async (site) => ({
    ...(await afterChange("critical")(site)),
    mayBeEmpty: true,
  })),
  "GET catalog/services": growing(afterChange("")),
  "GET catalog/service/": growing(afterChange("web")),
  "GET catalog/nodes": growing(afterChange("")),
  "GET catalog/node/": fixed((site) => afterChange(anyMachine(site))(site)),
  "GET catalog/node-services/": fixed((site) => afterChange(anyMachine(site))(site)),
  "GET catalog/datacenters": fixed(() => ({})),
  "PUT catalog/register": fixed((site) => {
    const at = any(site, "machines");
    return { body: catalogNode(site, `m${at}`, at) };
  }),
  "PUT catalog/deregister": fixed(async (site) => {
    const Node = newName(site);
    await site.consul("PUT catalog/register", { ...catalogNode(site, Node, 0), Service: { Service: "web", Port: 1 } });
    return { body: { Node } };
  }),
  "GET status/leader": fixed(() => ({})),
  "GET status/peers": fixed(() => ({})),
  "GET operator/raft/configuration": fixed(() => ({})),
};

const AGENT: Samples<ConsulCall> = {
  "GET agent/self": fixed(() => ({})),
  "GET agent/members": fixed(() => ({})),
  "GET agent/services": growing(() => ({})),
  "GET agent/checks": growing(() => ({})),
  "GET agent/service/": fixed((site) => ({ rest: anyOwn(site) })),
  "GET agent/health/service/id/": fixed((site) => ({ rest: anyOwn(site) })),
  "GET agent/health/service/name/": fixed((site) => ({ rest: anyOwn(site) })),
  "PUT agent/service/register": fixed((site) => ({ body: ownService(site, anyOwn(site)) })),
  "PUT agent/service/register, web": fixed((site) => ({
    body: ownService(site, "web"),
    undo: () => site.consul("PUT agent/service/deregister/web"),
  })),
  "PUT agent/service/deregister/": fixed(async (site) => {
    await site.consul("PUT agent/service/register", ownService(site, "web"));
    return { rest: "web" };
  }),
  "PUT agent/service/maintenance/": fixed((site) => {
    const id = anyOwn(site);
    return { rest: `${id}?enable=true`, undo: () => site.consul(`PUT agent/service/maintenance/${id}?enable=false`) };
  }),
  "PUT agent/maintenance": growing((site) => ({
    rest: "?enable=true",
    undo: () => site.consul("PUT agent/maintenance?enable=false"),
  })),
  "PUT agent/check/register": fixed((site) => {
    const body = newCheck(site);
    return { body, undo: () => site.consul(`PUT agent/check/deregister/${body.Name}`) };
  }),
  "PUT agent/check/deregister/": fixed(async (site) => {
    const check = newCheck(site);
    await site.consul("PUT agent/check/register", check);
    return { rest: check.Name };
  }),
  "PUT agent/check/pass/": fixed(ofCheck),
  "PUT agent/check/warn/": fixed(ofCheck),
  "PUT agent/check/fail/": fixed(ofCheck),
  "PUT agent/check/update/": fixed((site) => ({ ...ofCheck(site), body: { Status: "warning" } })),
};

const ACL: Samples<ConsulCall> = {
  "GET acl/policies": growing(() => ({})),
  "GET acl/policy/": fixed(ofPolicy),
  "GET acl/policy/name/": fixed((site) => ({ rest: `policy${any(site, "policies")}` })),
  "PUT acl/policy": fixed((site) => ({
    body: newPolicy(site),
    undo: ({ ID }: { ID: string }) => site.consul(`DELETE acl/policy/${ID}`),
  })),
  "PUT acl/policy/": fixed(async (site) => ({ ...(await ofPolicy(site)), body: newPolicy(site) })),
  "DELETE acl/policy/": fixed(async (site) => ({ rest: await addPolicy(site) })),
  "GET acl/tokens": growing(() => ({})),
  "GET acl/token/self": fixed(() => ({})),
  "GET acl/token/": fixed(ofToken),
  "PUT acl/token": fixed((site) => ({
    body: newToken(site),
    undo: ({ AccessorID }: { AccessorID: string }) => site.consul(`DELETE acl/token/${AccessorID}`),
  })),
  "PUT acl/token/": fixed(async (site) => ({ ...(await ofToken(site)), body: newToken(site) })),
  "DELETE acl/token/": fixed(async (site) => ({ rest: await addToken(site) })),
};

export const CONSUL_SAMPLES: Samples<ConsulCall> = { ...KEYS, ...CATALOG, ...AGENT, ...ACL };
