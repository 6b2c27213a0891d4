import type { Service } from "@dister/client";
import { countText, numberText } from "@dister/model/text";
import { register } from "../actions/registration.ts";
import { route } from "../live/route.ts";
import { denied } from "../live/session.ts";
import type { Cluster } from "../live/use-cluster.ts";
import { hrefOf } from "../model/address.ts";
import { filterServices, isDown, stateCounts, tagsOf } from "../model/services.ts";
import { ActionButton } from "../parts/action-dialog.tsx";
import { InstanceFilters } from "../parts/filters.tsx";
import { Badge, Tags } from "../parts/labels.tsx";
import { Loaded, Page } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";
import { hasZone, ZoneCounts } from "../parts/zone-counts.tsx";
import { RolloutLines } from "./rollout.tsx";

export function ServicesPage({ services, rollouts }: Cluster) {
  const { query } = route.value;
  const all = services.data ?? [];
  const instances = all.flatMap(({ instances }) => instances);
  const hasZones = instances.some(hasZone);
  return (
    <Page
      title="Services"
      note={`${countText(all.length, "service")} · ${countText(instances.length, "instance")}`}
      tools={<ActionButton action={register()} />}
    >
      <RolloutLines rollouts={rollouts} />
      <InstanceFilters instances={instances} />
      <div class="card">
        <Loaded from={services} denial={denied("service:read")}>
          {() => (
            <Table
              label="Services"
              rows={filterServices(all, query)}
              idOf={({ name }) => name}
              empty={all.length > 0 ? "No service matches." : "No services yet. Register the first one."}
              columns={[
                ["Service", ({ name }) => <a href={hrefOf(`services/${name}`, query)}>{name}</a>],
                ["Instances", (service) => <Counts {...service} />, hasZones ? "medium" : "broad"],
                ["Health", (service) => <HealthBar {...service} />, "optional"],
                ...(hasZones
                  ? [
                      [
                        "Zones",
                        (service: Service) => <ZoneCounts instances={service.instances} />,
                        "medium optional",
                      ] as const,
                    ]
                  : []),
                ["Tags", ({ instances }) => <Tags tags={tagsOf(instances)} />, "optional"],
              ]}
            />
          )}
        </Loaded>
      </div>
    </Page>
  );
}

function Counts(service: Service) {
  if (service.instances.length === 0) return <span class="muted">No instances</span>;
  return (
    <>
      {isDown(service) && <Badge state="down" />}
      {stateCounts(service.instances).map(({ state, count }) => (
        <Badge key={state} state={state} text={`${numberText(count)} ${state}`} />
      ))}
    </>
  );
}

function HealthBar({ instances }: Service) {
  return (
    <span class="bar">
      {stateCounts(instances).map(({ state, count }) => (
        <span key={state} class={state} style={{ flexGrow: count }} />
      ))}
    </span>
  );
}
