import { isAvailable } from "@dister/model";
import { type Command, LIMITS, type Service, type ServiceInstance } from "@dister/types";
import {
  ChecksQuerySchema,
  InstanceNamesSchema,
  InstancesSchema,
  ModeChangesSchema,
  parseServices,
  REPLIES,
  ServiceListSchema,
  ServiceNamesSchema,
  ServiceQuerySchema,
  ServiceReportsSchema,
  ServicesSchema,
  WaitQuerySchema,
} from "@dister/types/schemas";
import type { FastifyReply } from "fastify";
import type { Answer, ApiNode, Consistency, ServiceReads } from "../../api/api-node.ts";
import { foundService, ok, protectionMetadata, shownService, withLogId } from "../../api/reply.ts";
import type { Routes } from "../../api/routes.ts";
import { type Exchange, written } from "../../api/written.ts";
import { SERVICES_BODY } from "../../transport/json-body.ts";
import { LazyFields } from "../../transport/json-pieces.ts";
import { fresh, holdOpen, type WaitingReadNode, waitForState } from "../watches/waiting-read.ts";
import { prometheusTargets } from "./prometheus-targets.ts";

const TAKES_SERVICES = { config: { body: SERVICES_BODY } };
/** Errors in these bodies name the service and the instance. */
const SERVICES = { schema: ServiceListSchema, validate: (body: unknown) => parseServices(ServicesSchema, body) };
const INSTANCES = { schema: ServiceListSchema, validate: (body: unknown) => parseServices(InstancesSchema, body) };

interface ServiceFilter {
  readonly prefix?: string | undefined;
  readonly passing?: string | undefined;
  readonly tag?: string | undefined;
  readonly maxStale?: number | undefined;
}

type ServiceNode = Pick<ApiNode, "writes" | "operations">;

/**
 * `GET /service`: services and their instances.
 * @param waiting - absent on a client node, which forwards reads that wait.
 */
export function serviceReadRoutes(server: Routes, all: ServiceReads, waiting?: WaitingReadNode): void {
  const schema = { summary: "Returns services", querystring: ServiceQuerySchema, reply: REPLIES.services };
  server.get("/service", { schema }, async (request, reply) => {
    const { name, limit, after, consistency, format } = request.query;
    if (waiting) await waitForState(waiting, name ? { type: "service", name } : { type: "services" }, request);
    const reads = readsOf(all, request.query);
    if (format === "prometheus-sd") return targetsReply(reply, await targetedServices(reads, name, consistency));
    if (name === undefined || name === "") {
      const { value: services, metadata } = withLogId(reply, await reads.services(consistency));
      if (limit === undefined && after === undefined) {
        return ok(new LazyFields(byName(services)), { ...metadata, ...protectionMetadata(services) });
      }
      const { items, next } = pageOf(services, { after: after ?? "", limit: limit ?? LIMITS.pageKeysMax });
      return ok({ items: shownServices(items), next }, { ...metadata, ...protectionMetadata(items) });
    }
    const answer = withLogId(reply, await reads.service(name, consistency));
    const service = foundService(name, answer);
    return ok(shownService(service), { ...answer.metadata, ...protectionMetadata([service]) });
  });
}

/** Reads of services, by default with all of their instances. */
function readsOf(
  reads: ServiceReads,
  { prefix = "", passing, tag, maxStale }: ServiceFilter,
): Pick<ServiceReads, "service" | "services"> {
  const isChosen = (instance: ServiceInstance): boolean =>
    (passing === undefined || isAvailable(instance)) && (tag === undefined || instance.tags?.includes(tag) === true);
  const hasAll = passing === undefined && tag === undefined;
  const chosen = (service: Service): Service =>
    hasAll ? service : { ...service, node: service.node.filter(isChosen) };
  return {
    service: async (name, consistency) => {
      const answer = fresh(await reads.service(name, consistency), maxStale);
      return { ...answer, value: answer.value && chosen(answer.value) };
    },
    services: async (consistency) => {
      const answer = fresh(await reads.services(consistency), maxStale);
      if (hasAll && prefix === "") return answer;
      return { ...answer, value: answer.value.filter(({ name }) => name.startsWith(prefix)).map(chosen) };
    },
  };
}

/** `/service` and `/service/…`: registration, instances, modes, checks, and reports. */
export function serviceRoutes(server: Routes, { writes, operations }: ServiceNode): void {
  const write = (command: Command, exchange: Exchange) => written(writes, command, exchange);
  server.route({
    ...{ method: ["POST", "PUT"], url: "/service", config: TAKES_SERVICES.config },
    schema: { summary: "Registers or replaces services", body: SERVICES, reply: REPLIES.written },
    handler: async (request, reply) =>
      ok(await write({ type: "serviceSet", services: request.body }, { request, reply })),
  });
  const removes = { summary: "Removes services", body: ServiceNamesSchema, reply: REPLIES.written };
  server.delete("/service", { ...TAKES_SERVICES, schema: removes }, async (request, reply) =>
    ok(await write({ type: "serviceDelete", names: request.body }, { request, reply })),
  );

  server.route({
    ...{ method: ["POST", "PUT"], url: "/service/instance", config: TAKES_SERVICES.config },
    schema: { summary: "Adds or replaces instances", body: INSTANCES, reply: REPLIES.written },
    handler: async (request, reply) =>
      ok(await write({ type: "instanceSet", services: request.body }, { request, reply })),
  });
  const removesOne = { summary: "Removes instances", body: InstanceNamesSchema, reply: REPLIES.written };
  server.delete("/service/instance", { ...TAKES_SERVICES, schema: removesOne }, async (request, reply) => {
    const instances = request.body.map(({ name, id }) => ({ service: name, id }));
    return ok(await write({ type: "instanceDelete", instances }, { request, reply }));
  });

  const setsModes = {
    ...{ summary: "Takes instances out of use, or puts them back", reply: REPLIES.modes },
    ...{ querystring: WaitQuerySchema, body: ModeChangesSchema },
  };
  server.post("/service/mode", { ...TAKES_SERVICES, schema: setsModes }, async (request, reply) => {
    const { wait } = request.query;
    const changes = request.body.map(({ name, ...change }) => ({ service: name, ...change }));
    const done = await write({ type: "instanceMode", changes }, { request, reply });
    if (wait === 0) return ok(done);
    holdOpen(request, wait);
    return ok({ ...done, propagation: await operations.propagation(done.logid, wait) });
  });

  const checks = { summary: "Returns check results", querystring: ChecksQuerySchema, reply: REPLIES.checks };
  server.get("/service/checks", { schema: checks }, async (request) => {
    const results = await operations.checks(request.query.name);
    return ok(results, results.protected ? { protected: true } : {});
  });

  const reports = { summary: "Reports the status of instances", body: ServiceReportsSchema, reply: REPLIES.reported };
  server.post("/service/report", { ...TAKES_SERVICES, schema: reports }, async (request) => {
    await operations.report(request.body);
    return ok({ taken: request.body.length });
  });
}

/** Page of services after a name, limited by the number of services and instances. */
function pageOf(
  services: readonly Service[],
  { after, limit }: { after: string; limit: number },
): { items: readonly Service[]; next: string | null } {
  const following = services.filter(({ name }) => name > after);
  let instances = 0;
  const full = following.findIndex(({ node }, at) => {
    instances += node.length;
    return at + 1 === limit || instances >= LIMITS.pageInstancesMax;
  });
  const items = full < 0 ? following : following.slice(0, full + 1);
  return { items, next: items.length < following.length ? items.at(-1)!.name : null };
}

function* shownServices(services: readonly Service[]): Generator<unknown> {
  for (const service of services) yield shownService(service);
}

function* byName(services: readonly Service[]): Generator<readonly [string, unknown]> {
  for (const service of services) yield [service.name, shownService(service)];
}

/** An unknown service has no targets, so that Prometheus can be configured before it is registered. */
async function targetedServices(
  reads: Pick<ServiceReads, "service" | "services">,
  name: string | undefined,
  consistency: Consistency,
): Promise<Answer<readonly Service[]>> {
  if (name === undefined || name === "") return reads.services(consistency);
  const { value: service, logId } = await reads.service(name, consistency);
  return { value: service === undefined ? [] : [service], logId };
}

/** Prometheus expects a list without the envelope of other replies. */
function targetsReply(reply: FastifyReply, answer: Answer<readonly Service[]>): FastifyReply {
  const { value: services } = withLogId(reply, answer);
  return reply.type("application/json").send(prometheusTargets(services));
}
