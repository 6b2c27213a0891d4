import { mapLazily } from "@dister/model/collections";
import { isHealthy, isListed, listed, viewInstance, viewService, viewSettings } from "@dister/model/services";
import { instanceRevision, serviceRevision } from "@dister/store/internal";
import { LIMITS, type Service, type ServiceInstance } from "@dister/types";
import type { OperationInput, PageQuery, ServiceView } from "@dister/types/internal";
import type { Call, Handlers } from "../../dispatch/call.ts";
import type { Lazy } from "../../dispatch/json-chunks.ts";
import { type Page, pageOf } from "../../dispatch/page.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import { prometheusTargets } from "./prometheus-targets.ts";
import { foundService, type ServiceReads, type ServicesPart } from "./service-reads.ts";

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
  const readAll = async (query: ServiceQuery, call: Call, part: ServicesPart): Promise<readonly Service[]> => {
    await watches?.beforeRead({ type: "services" }, query, call);
    const answer = await reads.services(query.consistency, call, query.maxStaleMs, { prefix: query.prefix, ...part });
    const services = call.accept(answer, query.maxStaleMs);
    if (query.from !== undefined) await call.turn();
    return services.filter((service) => service.name.startsWith(query.prefix ?? "") && isListed(service));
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
      const { after, limit = LIMITS.pageKeysMax } = query;
      // The service at the cursor comes before the page, and one after it shows that there is a next page.
      const count = limit === 0 ? Number.POSITIVE_INFINITY : limit + 2;
      const page = pageOf(await readAll(query, call, { after, count }), query, ({ name }) => name);
      const { items, next } = shown(page, query);
      return { items: mapLazily(items, lazyView), next };
    },
    "service.targets": async ({ query }, call) => {
      if (!query.name) {
        const all = await readAll(query, call, { count: Number.POSITIVE_INFINITY });
        return prometheusTargets(all.map((service) => filtered(listed(service)!, query)));
      }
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

/** Returns a page with the instances that a query asks for. It ends at the service with which it reaches the limit of instances. */
function shown(page: Page<Service>, query: ServiceQuery & Pick<PageQuery, "limit">): Page<Service> {
  const items: Service[] = [];
  let count = 0;
  for (const service of page.items) {
    if (query.limit !== 0 && count >= LIMITS.pageInstancesMax) return { items, next: items.at(-1)!.name };
    items.push(filtered(listed(service)!, query));
    count += items.at(-1)!.instances.length;
  }
  return { items, next: page.next };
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
