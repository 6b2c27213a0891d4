import type { Recorder } from "./recorder.ts";

export const REGISTER = "PUT agent/service/register";
/** Does not expire during the test. */
export const TTL = "1h";

export async function status(agent: Recorder): Promise<void> {
  await agent.get("status/leader", "status/peers", "catalog/datacenters", "catalog/nodes", "catalog/services");
  await agent.get("agent/self", "agent/members", "agent/services", "agent/checks", "operator/raft/configuration");
  await agent.get("catalog/service/consul", "health/service/consul", "health/state/any", "health/node/node2");
  await agent.get("catalog/node/node1", "catalog/node/node2", "catalog/node/none", "health/node/none");
}

export async function unsupportedRoutes(agent: Recorder): Promise<void> {
  await agent.get("event/list", "query", "connect/intentions", "coordinate/nodes", "config/service-defaults");
  await agent.get("acl/tokens", "agent/metrics", "operator/autopilot/configuration");
}

export async function registrations(agent: Recorder): Promise<void> {
  const samples: { Name: string; ID?: string; [field: string]: unknown }[] = [
    { Name: "bare" },
    { Name: "full", ID: "full-1", Address: "127.0.0.2", Port: 80, Tags: ["b", "a", "b"], Meta: { version: "1" } },
    { Name: "weighted", Port: 80, Weights: { Passing: 10, Warning: 2 }, EnableTagOverride: true },
    { Name: "tagged", Address: "db.invalid", TaggedAddresses: { wan: { Address: "127.0.0.3", Port: 81 } } },
    { Name: "zeros", ID: "", Address: "", Port: 0, Tags: null, Meta: null, Check: null, Checks: null, Weights: null },
    { Name: "six", Address: "::1", Port: 80 },
    { Name: "with space", ID: "a/b@c d" },
    { Name: "a/b@c" },
    { Name: "grüße" },
    { Name: "tags", Tags: ["", "with space", "traefik.http.routers.a.rule=Host(`a.invalid`)", "t".repeat(1_000)] },
    { Name: "many", Tags: Array.from({ length: 100 }, (_, n) => `tag${n}`) },
  ];
  for (const sample of samples) {
    const id = encodeURIComponent(sample.ID || sample.Name);
    const name = encodeURIComponent(sample.Name);
    await agent.send(REGISTER, sample);
    await agent.get(`agent/service/${id}`, `catalog/service/${name}`, `health/service/${name}`);
    await agent.send(`PUT agent/service/deregister/${id}`);
  }
  await agent.send(REGISTER, { name: "lower", id: "moved", port: 80, enable_tag_override: false });
  await agent.send(REGISTER, { Name: "Redis", ID: "moved" });
  await agent.send(REGISTER, { Name: "redis", ID: "stays" });
  await agent.get("agent/services", "catalog/service/lower", "catalog/service/REDIS", "health/service/redis");
  await removeServices(agent, "moved", "stays");
}

export async function refusedRegistrations(agent: Recorder): Promise<void> {
  const services = [
    ...[{ Name: "" }, { Port: "80" }, { Port: 70_000 }, { Tags: "a" }, { Address: "0.0.0.0" }, { Unknown: 1 }],
    ...[{ Meta: { a: 1 } }, { Meta: { "a b": "1" } }, { Meta: { "consul-a": "1" } }, { Weights: { Passing: 0 } }],
    ...[{ Check: { TTL: "soon" } }, { Check: { TTL, Status: "fine" } }, { Check: { HTTP: "http://127.0.0.1:1/" } }],
    ...[{ Check: { TTL, TCP: "127.0.0.1:1", Interval: "1h" } }, { Check: { Args: ["true"], Interval: "1h" } }],
    ...[{ Check: { TTL: "48h" } }, { Check: { AliasService: "other" } }, { Connect: { Native: true } }],
    { Check: { TCP: "127.0.0.1:1", Interval: "1h", Timeout: "2m" } },
    { Checks: Array.from({ length: 9 }, () => ({ TTL })) },
  ];
  for (const fields of services) {
    await agent.send(REGISTER, { Name: "odd", ...fields });
    await removeServices(agent, "odd");
  }
  for (const check of [{ TTL }, { Name: "odd" }, { Name: "odd", TTL, ServiceID: "none" }]) {
    await agent.send("PUT agent/check/register", check);
  }
  const paths = ["service/deregister/none", "service/maintenance/none?enable=true", "service/maintenance/none"];
  for (const path of [...paths, "maintenance", "maintenance?enable=x", "check/deregister/none", "check/pass/none"]) {
    await agent.send(`PUT agent/${path}`);
  }
  await agent.get("agent/service/none", "catalog/service/", "health/service/", "health/checks/", "health/node/");
  await agent.get("catalog/node/", "health/state/", "health/state/fine", "health/service/a?passing=x");
}

export async function checks(agent: Recorder): Promise<void> {
  const Checks = [{ TTL }, { TTL, CheckID: "ready", Name: "Ready", Notes: "a note", Status: "passing" }];
  await agent.send(REGISTER, { Name: "api", Tags: ["v1"], Checks });
  await agent.get("agent/checks", "health/checks/api", "health/service/api?passing");
  for (const verb of ["pass", "warn", "fail"]) {
    await agent.send(`PUT agent/check/${verb}/service:api:1?note=now%20${verb}`);
    await agent.get("health/checks/api", "health/service/api?passing", "health/state/warning", "health/state/critical");
    await agent.get("agent/health/service/name/api", "agent/health/service/id/api?format=text");
  }
  await agent.get("agent/health/service/id/api", "agent/health/service/id/none", "agent/health/service/name/none");
  for (const Status of ["passing", "fine"]) {
    await agent.send("PUT agent/check/update/service:api:1", { Status, Output: "two\nlines" });
  }
  await agent.get("health/checks/api");
  await agent.send("PUT agent/check/update/service:api:1", { Status: "warning", Output: "x".repeat(1_000) });
  await agent.get("health/checks/api");
  await agent.send("PUT agent/check/pass/service:api:1");

  await agent.send("PUT agent/check/register", { Name: "added", ServiceID: "api", TTL, Status: "warning" });
  await agent.send("PUT agent/check/register", { ID: "disk", Name: "Disk", TTL });
  await agent.get("health/node/node2", "health/service/api", "health/service/api?passing=false");
  await agent.get("agent/health/service/id/api");
  await agent.send("PUT agent/check/deregister/disk");
  await agent.send(REGISTER, { Name: "api", Tags: ["v1"], Check: { TTL, CheckID: "ready", Status: "passing" } });
  await agent.get("health/checks/api");
  await agent.send(`${REGISTER}?replace-existing-checks=true`, { Name: "api", Check: { TTL, Status: "passing" } });
  await agent.get("health/checks/api");
  await removeServices(agent, "api");
}

export async function maintenance(agent: Recorder): Promise<void> {
  await agent.prepare(REGISTER, { Name: "shop" });
  const writes = [
    ...["service/maintenance/shop?enable=true&reason=upgrade", "service/maintenance/shop?enable=false"],
    ...["service/maintenance/shop?enable=true", "check/deregister/_service_maintenance:shop"],
    ...["maintenance?enable=true&reason=reboot", "maintenance?enable=false"],
    ...["maintenance?enable=true", "check/deregister/_node_maintenance"],
  ];
  for (const path of writes) {
    await agent.send(`PUT agent/${path}`);
    await agent.get("health/state/critical", "health/service/shop?passing");
    await agent.get("agent/health/service/name/shop", "agent/health/service/id/shop?format=text");
  }
  await agent.prepare("PUT agent/maintenance?enable=false");
  await removeServices(agent, "shop");
}

/** `$web` is the address of a server whose paths are statuses. */
export async function probes(agent: Recorder): Promise<void> {
  const timing = { Interval: "1s", Timeout: "60s" };
  // Each starts with a status that it cannot get, so the end of the first probe is visible.
  const samples = {
    ok: { HTTP: "http://$web/200" },
    redirect: { HTTP: "http://$web/302" },
    post: { HTTP: "http://$web/200", Method: "POST", Body: "{}", Header: { "X-Probe": ["1"] }, TLSSkipVerify: true },
    password: { HTTP: "http://user:secret@$web/200" },
    tcp: { TCP: "$web" },
    busy: { HTTP: "http://$web/429", Status: "passing" },
    broken: { HTTP: "http://$web/500", Status: "passing" },
  };
  for (const [ID, check] of Object.entries(samples)) {
    await agent.send(REGISTER, { Name: "probed", ID, Check: { ...check, ...timing } });
  }
  for (const [id, check] of Object.entries(samples)) {
    const first = "Status" in check ? check.Status : "critical";
    await agent.until(`health/state/${first}`, (text) => !text.includes(`service:${id}`));
  }
  await agent.get("health/checks/probed");
  await agent.send("PUT agent/check/pass/service:ok");
  await removeServices(agent, ...Object.keys(samples));
}

export async function sessionChecks(agent: Recorder): Promise<void> {
  const Checks = ["alive", "ready"].map((CheckID) => ({ CheckID, TTL, Status: "passing" }));
  await agent.prepare(REGISTER, { Name: "worker", Checks });
  await agent.session("bound", { Checks: ["alive"] });
  for (const path of ["fail/ready", "warn/alive"]) {
    await agent.send(`PUT agent/check/${path}`);
    await agent.get("session/info/$bound");
  }
  await agent.send("PUT agent/check/fail/alive");
  // The leader of dister ends a session with a write of its own.
  const untilEnded = () => agent.until("session/info/$bound", (text) => text.trim() === "[]");
  await untilEnded();
  await agent.session("refused", { Checks: ["alive"] });
  await agent.prepare("PUT agent/check/pass/alive");
  await agent.session("bound", { ServiceChecks: [{ ID: "alive" }] });
  await agent.send("PUT agent/check/register", { Name: "new", TTL });
  await agent.get("session/info/$bound");
  await agent.send("PUT agent/check/deregister/alive");
  await untilEnded();
  await agent.prepare("PUT agent/check/deregister/new");
  await removeServices(agent, "worker");
}

export async function catalog(agent: Recorder): Promise<void> {
  const node = { Node: "ext", Address: "127.0.0.20" };
  const Service = { ID: "db-1", Service: "db", Port: 5432, Tags: ["primary"], Meta: { version: "16" } };
  const register = (fields: object) => agent.send("PUT catalog/register", fields);
  await register({ ...node, NodeMeta: { rack: "a" }, TaggedAddresses: { wan: "127.0.0.21" }, Service });
  await agent.get(
    "catalog/nodes?node-meta=rack:a",
    "catalog/node/ext",
    "catalog/node/EXT",
    "catalog/node-services/ext",
  );
  await agent.get("catalog/services?node-meta=rack:a", "catalog/service/db?node-meta=rack:b", "health/service/db");
  for (const Status of ["passing", "critical"]) {
    await register({ ...node, SkipNodeUpdate: true, Check: { CheckID: "up", Name: "Up", ServiceID: "db-1", Status } });
    await agent.get("health/checks/db", "health/service/db?passing");
  }
  await register({ ...node, Address: "127.0.0.22", Checks: [{ Name: "ping", Status: "warning", Output: "slow" }] });
  await agent.get("catalog/service/db", "health/node/ext");
  await agent.session("external", { Node: "ext", Checks: [] });
  for (const fields of [{ CheckID: "up" }, { ServiceID: "none" }, { ServiceID: "db-1" }, {}, { Node: "none" }]) {
    await agent.send("PUT catalog/deregister", { Node: "ext", ...fields });
    await agent.get("catalog/node/ext", "health/checks/db");
  }
  const refused = [
    ...[{ Node: "" }, { Address: "" }, { Datacenter: "dc2" }, { Service: { ID: "a" } }, { ID: "x" }],
    { Check: { Name: "a", ServiceID: "none" } },
  ];
  for (const fields of refused) await register({ ...node, ...fields });
  await agent.send("PUT catalog/deregister", {});
  await agent.prepare("PUT catalog/deregister", { Node: "ext" });
}

export async function filters(agent: Recorder): Promise<void> {
  const instances = [
    { ID: "web-2", Port: 81, Tags: ["v2", "Blue"], Meta: { env: "test" }, Check: { TTL } },
    { ID: "web-1", Port: 80, Tags: ["v1", "Blue"], Meta: { env: "prod" }, Check: { TTL, Status: "passing" } },
    { ID: "web-3", Port: 82 },
  ];
  for (const fields of instances) await agent.prepare(REGISTER, { Name: "web", ...fields });
  for (const query of ["", "tag=v1", "tag=blue", "tag=Blue&tag=v2", "tag=none", "passing", "near=_agent", "cached"]) {
    await agent.get(`health/service/web?${query}`);
  }
  await agent.get("catalog/service/web?tag=v2", "catalog/service/none", "health/service/none", "health/checks/none");
  await agent.get("catalog/services", "catalog/node/node2", "health/state/passing", "health/state/unknown");
  const expressions = {
    "health/service/web": [
      ...["Service.Port == 80", 'Service.ID != "web-1"', "v1 in Service.Tags", '"v1" not in Service.Tags'],
      ...['Service.Tags contains "v2"', "Service.Tags is empty", "Service.Meta is not empty", "env in Service.Meta"],
      ...["Service.Meta.env == prod", 'Service.Meta["env"] != `prod`', 'Service.ID matches "-[12]$"'],
      ...["Checks.Status == critical", "Checks.Status != passing", "Node.Node == node2 and not Service.Port == 80"],
      ...["(Service.Port == 80 or Service.Port == 81) and Blue in Service.Tags", '"eb-1" in Service.ID'],
      ...["Service.Unknown == 1", "Service.Port ==", "Service.Port == eighty", "Service.Tags == v1", ""],
    ],
    "catalog/service/web": ["ServiceMeta.env == test", "v1 in ServiceTags"],
    "catalog/nodes": ["Node == node2"],
    "catalog/node/node2": ["Port == 82"],
    "catalog/services": ["ServiceName == web"],
    "health/checks/web": ["Status == passing"],
    "health/state/any": ['ServiceID == "web-2"'],
    "health/node/node2": ['ServiceName != ""'],
    "agent/services": ["Meta.env == prod", 'Service == "none"'],
    "agent/checks": ["Status == critical"],
  };
  for (const [path, all] of Object.entries(expressions)) {
    await agent.get(...all.map((one) => `${path}?filter=${encodeURIComponent(one)}`));
  }
  await removeServices(agent, ...instances.map(({ ID }) => ID));
}

export async function blockingServices(agent: Recorder): Promise<void> {
  const service = { Name: "queue", Port: 80, Check: { TTL, Status: "passing" } };
  const health = "health/service/queue";
  await agent.blockUntil("catalog/service/queue", REGISTER, service);
  await agent.blockAfter(health, REGISTER, service);
  await agent.blockAfter(health, "PUT agent/check/pass/service:queue");
  await agent.blockAfter(health, REGISTER, { Name: "other" });
  await agent.blockAfter(health, "PUT kv/queue", "1");
  await agent.blockAfter(health, REGISTER, { ...service, Port: 81 });
  await agent.blockUntil(`${health}?passing`, "PUT agent/check/fail/service:queue");
  await agent.blockUntil("health/state/critical", "PUT agent/check/pass/service:queue");
  await agent.blockAfter("catalog/services", "PUT agent/check/warn/service:queue");
  await agent.blockAfter("catalog/nodes", "PUT agent/check/pass/service:queue");
  await agent.blockUntil("catalog/services", "PUT agent/service/deregister/other");
  await agent.get("agent/service/queue?hash=0&wait=20ms");
  await agent.blockUntil(health, "PUT agent/service/deregister/queue");
}

export async function removeServices(agent: Recorder, ...ids: string[]): Promise<void> {
  for (const id of ids) await agent.prepare(`PUT agent/service/deregister/${id}`);
}
