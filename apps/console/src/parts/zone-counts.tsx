import type { Instance } from "@dister/client";
import { compareText } from "@dister/model/collections";
import { countByZone } from "@dister/model/services";
import { numberText } from "@dister/model/text";
import { Tags } from "./labels.tsx";

export function hasZone({ zone }: { readonly zone?: string | undefined }): boolean {
  return zone !== undefined;
}

/** Shows for each zone how many of the instances are in use. */
export function ZoneCounts({ instances }: { instances: readonly Instance[] }) {
  const tags = [...countByZone(instances)]
    .sort(([a], [b]) => compareText(a, b))
    .map(([zone, count]) => `${zone || "no zone"} ${numberText(count.inUse)}/${numberText(count.instances)}`);
  return <Tags tags={tags} />;
}
