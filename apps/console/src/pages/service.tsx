import type { InstanceChecks, Service } from "@dister/client";
import { isInUse } from "@dister/types";
import { useRef } from "preact/hooks";
import { register, removeService } from "../actions/services.ts";
import { hrefWith, route } from "../live/route.ts";
import { client, denied } from "../live/session.ts";
import type { Cluster } from "../live/use-cluster.ts";
import { REFRESH_MS, useRead } from "../live/use-read.ts";
import { countText, durationText, numberText, visible } from "../model/format.ts";
import { filterInstances, isProtected, STATES } from "../model/services.ts";
import type { Status } from "../model/status.ts";
import { ActionButton } from "../parts/action-dialog.tsx";
import { Detail } from "../parts/detail.tsx";
import { InstanceFilters } from "../parts/filters.tsx";
import { Badge } from "../parts/labels.tsx";
import { Loaded, Notice, Page } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";
import { Balancing } from "./balancing.tsx";
import { InstanceCard } from "./instance-card.tsx";

export function ServicePage({ services, status }: Cluster) {
  const { name } = route.value;
  const service = services.data?.find((one) => one.name === name);
  const tools = service && (
    <>
      <ActionButton action={register(service)} />
      <ActionButton action={removeService(service)} />
    </>
  );
  return (
    <Page title={name} note={service && summaryOf(service)} tools={tools}>
      <Loaded from={services} denial={denied("service:read", name)}>
        {() =>
          service ? (
            <Instances service={service} status={status.data} />
          ) : (
            <p class="empty">This service does not exist.</p>
          )
        }
      </Loaded>
    </Page>
  );
}

function Instances({ service, status }: { service: Service; status: Status | undefined }) {
  const { name, instances } = service;
  const { query } = route.value;
  // The reply has all instances, so large services refresh less often.
  const checks = useRead(
    () => client.services.checks(name),
    [name],
    REFRESH_MS * Math.ceil((instances.length || 1) / 1_000),
  );
  const results = new Map(checks.data?.instances.map((one) => [one.id, one]));
  const rows = filterInstances(service, query);
  // The selection starts at the most urgent instance, and remains when the order changes.
  const lastId = useRef<string | undefined>(undefined);
  const selected = rows.find(({ id }) => id === (query["instance"] ?? lastId.current)) ?? rows[0];
  lastId.current = selected?.id;
  return (
    <>
      <Notice
        level="warning"
        text={isProtected(service) && "Protected: many instances failed together, so critical ones remain in use."}
      />
      <Notice level="warning" text={checks.error && `Check results cannot be refreshed: ${checks.error.message}`} />
      <div class="split">
        <div class="stack">
          <InstanceFilters instances={instances} />
          <div class="card">
            <Table
              label="Instances"
              rows={rows}
              idOf={({ id }) => id}
              empty="No instances."
              columns={[
                [
                  "Instance",
                  ({ id }) => (
                    <a href={hrefWith({ instance: id })} aria-current={id === selected?.id}>
                      {visible(id)}
                    </a>
                  ),
                ],
                ["State", ({ state }) => <Badge state={state} />, "narrow"],
                [
                  "Last output",
                  ({ id }) => <code class="muted">{worstOutput(results.get(id))}</code>,
                  "broad optional",
                ],
              ]}
            />
          </div>
          {instances.length > 0 && <Balancing service={service} />}
        </div>
        {selected && (
          <Detail id={query["instance"]}>
            <InstanceCard service={service} instance={selected} results={results.get(selected.id)} status={status} />
          </Detail>
        )}
      </div>
    </>
  );
}

function worstOutput(results: InstanceChecks | undefined): string {
  const reports = results?.checks?.flatMap(({ observers }) => observers) ?? results?.observers ?? [];
  return visible(reports.toSorted((a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state))[0]?.output ?? "");
}

function summaryOf({ instances, slowStartMs, forgetMs, protect }: Service): string {
  const parts = [
    `${numberText(instances.filter(isInUse).length)} of ${countText(instances.length, "instance")} in use`,
    slowStartMs && `slow start ${durationText(slowStartMs)}`,
    forgetMs && `critical instances are removed after ${durationText(forgetMs)}`,
    protect === "off" && "no protection",
  ];
  return parts.filter(Boolean).join(" · ");
}
