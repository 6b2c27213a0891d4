import { isAdvertised, viewInstance } from "@dister/model/services";
import type { Service, ServiceInstance } from "@dister/types";
import { checksOf, joinTags } from "@dister/types/internal";
import { writtenAddress } from "@dister/types/internal/addresses";

/** One item of the Prometheus HTTP service discovery format. */
export interface TargetGroup {
  readonly targets: readonly [address: string];
  readonly labels: Readonly<Record<string, string>>;
}

/**
 * Lists the instances of services as Prometheus targets, one group per instance. An instance is omitted if it has no address,
 * listens only on loopback, or is installed but not running. Only explicitly chosen fields become labels, so labels never include
 * secrets.
 */
export function* prometheusTargets(services: readonly Service[]): Generator<TargetGroup> {
  for (const service of services) {
    for (const instance of service.instances) {
      const { host, port } = instance;
      if (host === undefined || !isAdvertised(instance)) continue;
      yield { targets: [writtenAddress(host, port)], labels: labelsOf(service, instance) };
    }
  }
}

function labelsOf({ name }: Service, instance: ServiceInstance): Record<string, string> {
  const { id, inUse, state, weight, tags, meta } = viewInstance(instance);
  const checks = checksOf(instance);
  const checkUrl = checks.find(({ url }) => url !== undefined)?.url;
  const labels: Record<string, string> = {
    __meta_dister_service: name,
    __meta_dister_type: checks[0]?.type ?? "",
    __meta_dister_id: id,
    __meta_dister_state: state,
    __meta_dister_in_use: String(inUse),
    __meta_dister_weight: String(weight),
  };
  // A comma at both ends lets `.*,blue,.*` match a tag at any position.
  if (tags !== undefined && tags.length > 0) labels["__meta_dister_tags"] = `,${joinTags(tags)},`;
  for (const [key, value] of Object.entries(meta ?? {})) {
    labels[`__meta_dister_meta_${key.replaceAll(/\W/g, "_")}`] = value;
  }
  const url = checkUrl === undefined ? null : URL.parse(checkUrl);
  if (url !== null) {
    labels["__meta_dister_scheme"] = url.protocol.slice(0, -1);
    // The query of the URL is left out, because it can contain secrets.
    labels["__meta_dister_path"] = url.pathname;
  }
  return labels;
}
