import { isHealthy, listed, mapLazily, viewInstance, viewService, viewSettings } from "@dister/model";
import {
  LIMITS,
  type OperationInput,
  type Service,
  type ServiceInstance,
  type ServiceView,
} from "@dister/types/internal";
import type { Call, Handlers } from "../../dispatch/call.ts";
import { type Lazy, LazyFields } from "../../dispatch/json-chunks.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import { prometheusTargets } from "./prometheus-targets.ts";
import { foundService, type ServiceReads } from "./service-reads.ts";

/** Services with up to this many instances are converted at once, in less than 0.1 ms. */
const FEW_INSTANCES = 50;

type ServiceQuery = OperationInput<"service.all">["query"];
type ServiceRead = "service.targets" | "service.get" | "service.list" | "service.all";

/** Returns the handlers that read services. @param watches - absent on a client node, which forwards long polls. */
export function serviceReadHandlers(
  reads: ServiceReads,
  watches?: Pick<MemberWatches, "beforeRead">,
): Pick<Handlers, ServiceRead> {
  const readOne = async (name: string, query: ServiceQuery, call: Call) => {
    await watches?.beforeRead({ type: "service", name }, query, call);
    const answer = await reads.service(name, query.consistency, call, query.maxStale);
    const service = listed(call.accept(answer, query.maxStale));
    if (query.index !== undefined) await call.turn();
    return { ...answer, value: service, stored: answer.value };
  };
  const readAll = async (query: ServiceQuery, call: Call): Promise<readonly Service[]> => {
    await watches?.beforeRead({ type: "services" }, query, call);
    const services = call.accept(await reads.services(query.consistency, call, query.maxStale), query.maxStale);
    if (query.index !== undefined) await call.turn();
    return services
      .filter(({ name }) => name.startsWith(query.prefix ?? ""))
      .flatMap((service) => listed(service) ?? [])
      .map((service) => filtered(service, query));
  };

  return {
    "service.get": async ({ query }, call) => {
      const { name = "" } = query;
      const answer = await readOne(name, query, call);
      const service = foundService(name, answer);
      return call.cached([name, query.passing, query.tag], [answer.stored], () => lazyView(filtered(service, query)));
    },
    "service.list": async ({ query }, call) => {
      const { after = "", limit = LIMITS.pageKeysMax } = query;
      const { items, next } = firstPage(
        (await readAll(query, call)).filter(({ name }) => name > after),
        limit,
      );
      return { items: mapLazily(items, lazyView), next };
    },
    "service.all": async ({ query }, call) => {
      const services = await readAll(query, call);
      return new LazyFields(mapLazily(services, (service) => [service.name, lazyView(service)]));
    },
    "service.targets": async ({ query }, call) => {
      if (!query.name) return prometheusTargets(await readAll(query, call));
      // An unknown service has no targets, so that Prometheus can be configured before it is registered.
      const { value: service } = await readOne(query.name, query, call);
      return prometheusTargets(service === undefined ? [] : [filtered(service, query)]);
    },
  };
}

function filtered(service: Service, { passing, tag }: ServiceQuery): Service {
  if (passing === undefined && tag === undefined) return service;
  const isChosen = (instance: ServiceInstance): boolean =>
    (passing === undefined || isHealthy(instance)) && (tag === undefined || instance.tags?.includes(tag) === true);
  return { ...service, node: service.node.filter(isChosen) };
}

/** Returns the first page of services. A page ends at `limit` services, or when it reaches the limit of instances. */
function firstPage(services: readonly Service[], limit: number): { items: readonly Service[]; next: string | null } {
  let instances = 0;
  const full = services.findIndex(({ node }, at) => {
    instances += node.length;
    return at + 1 === limit || instances >= LIMITS.pageInstancesMax;
  });
  const items = full < 0 ? services : services.slice(0, full + 1);
  return { items, next: items.length < services.length ? items.at(-1)!.name : null };
}

/** Returns the API view of a service. A long list of instances is converted lazily, while it is encoded. */
function lazyView(service: Service): Lazy<ServiceView> {
  if (service.node.length <= FEW_INSTANCES) return viewService(service);
  const { node, ...record } = service;
  return { ...viewSettings(record), node: mapLazily(node, viewInstance) };
}
