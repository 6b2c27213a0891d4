import { mapLazily } from "@dister/model/collections";
import { isHealthy, listed, viewInstance, viewService, viewSettings } from "@dister/model/services";
import { instanceRevision, serviceRevision } from "@dister/store/internal";
import { LIMITS, type Service, type ServiceInstance } from "@dister/types";
import type { OperationInput, ServiceView } from "@dister/types/internal";
import type { Call, Handlers } from "../../dispatch/call.ts";
import type { Lazy } from "../../dispatch/json-chunks.ts";
import { type Page, pageOf } from "../../dispatch/page.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import { prometheusTargets } from "./prometheus-targets.ts";
import { foundService, type ServiceReads } from "./service-reads.ts";

/** Services with up to this many instances are converted at once, in less than 0.1 ms. */
const FEW_INSTANCES = 50;

type ServiceQuery = OperationInput<"service.list">["query"];
type ServiceRead = "service.targets" | "service.get" | "service.list";

/** Returns the handlers that read services. @param watches - absent on a client node, which forwards long polls. */
export function serviceReadHandlers(
  reads: ServiceReads,
  watches?: Pick<MemberWatches, "beforeRead">,
): Pick<Handlers, ServiceRead> {
  const readOne = async (name: string, query: ServiceQuery, call: Call) => {
    await watches?.beforeRead({ type: "service", name }, query, call);
    const answer = await reads.service(name, query.consistency, call, query.maxStaleMs);
    const service = listed(call.accept(answer, query.maxStaleMs));
    if (query.from !== undefined) await call.turn();
    return { ...answer, value: service, stored: answer.value };
  };
  const readAll = async (query: ServiceQuery, call: Call): Promise<readonly Service[]> => {
    await watches?.beforeRead({ type: "services" }, query, call);
    const services = call.accept(await reads.services(query.consistency, call, query.maxStaleMs), query.maxStaleMs);
    if (query.from !== undefined) await call.turn();
    return services
      .filter(({ name }) => name.startsWith(query.prefix ?? ""))
      .flatMap((service) => listed(service) ?? [])
      .map((service) => filtered(service, query));
  };

  return {
    "service.get": async ({ query }, call) => {
      const { name } = query;
      const answer = await readOne(name, query, call);
      const service = foundService(name, answer);
      if (query.revisions) return withRevisions(filtered(service, query));
      return call.cached([name, query.passing, query.tags], [answer.stored], () => lazyView(filtered(service, query)));
    },
    "service.list": async ({ query }, call) => {
      const page = pageOf(await readAll(query, call), query, ({ name }) => name);
      const { items, next } = query.limit === 0 ? page : shortened(page);
      return { items: mapLazily(items, lazyView), next };
    },
    "service.targets": async ({ query }, call) => {
      if (!query.name) return prometheusTargets(await readAll(query, call));
      // An unknown service has no targets, so that Prometheus can be configured before it is registered.
      const { value: service } = await readOne(query.name, query, call);
      return prometheusTargets(service === undefined ? [] : [filtered(service, query)]);
    },
  };
}

function filtered(service: Service, { passing, tags = [] }: ServiceQuery): Service {
  if (!passing && tags.length === 0) return service;
  const isChosen = (instance: ServiceInstance): boolean =>
    (!passing || isHealthy(instance)) && tags.every((tag) => instance.tags?.includes(tag));
  return { ...service, instances: service.instances.filter(isChosen) };
}

/** Ends a page at the service with which it reaches the limit of instances. */
function shortened(page: Page<Service>): Page<Service> {
  let count = 0;
  for (const [at, { name, instances }] of page.items.slice(0, -1).entries()) {
    count += instances.length;
    if (count >= LIMITS.pageInstancesMax) return { items: page.items.slice(0, at + 1), next: name };
  }
  return page;
}

function withRevisions({ instances, ...record }: Service): Lazy<ServiceView> {
  const view = (one: ServiceInstance) => ({ ...viewInstance(one), revision: instanceRevision(record.name, one) });
  const revision = serviceRevision({ settings: record, instances });
  return { ...viewSettings(record), revision, instances: mapLazily(instances, view) };
}

/** Returns the API view of a service. A long list of instances is converted lazily, while it is encoded. */
function lazyView(service: Service): Lazy<ServiceView> {
  if (service.instances.length <= FEW_INSTANCES) return viewService(service);
  const { instances, ...record } = service;
  return { ...viewSettings(record), instances: mapLazily(instances, viewInstance) };
}
