import type { Instance, InstanceChecks, Service } from "@dister/client";
import { processOfService } from "@dister/model/deploys";
import { weightText } from "@dister/model/services";
import { countText, durationText, numberText } from "@dister/model/text";
import { useEffect, useRef } from "preact/hooks";
import { register } from "../actions/registration.ts";
import { removeService } from "../actions/services.ts";
import { hrefWith, route } from "../live/route.ts";
import { client, denied } from "../live/session.ts";
import type { Cluster } from "../live/use-cluster.ts";
import { useEvents } from "../live/use-events.ts";
import { REFRESH_MS, useRead } from "../live/use-read.ts";
import type { WatchedApplication } from "../model/applications.ts";
import { errorsText, requestsText, visible } from "../model/format.ts";
import { latestRollout } from "../model/rollouts.ts";
import { addressOf, filterInstances, isDown, isInUse, reasonOf, stateOf } from "../model/services.ts";
import type { Status } from "../model/status.ts";
import { ActionButton } from "../parts/action-dialog.tsx";
import { Detail } from "../parts/detail.tsx";
import { InstanceFilters } from "../parts/filters.tsx";
import { Badge, ReadAgo, Tags } from "../parts/labels.tsx";
import { Card, Loaded, Notice, Page } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";
import { hasZone } from "../parts/zone-counts.tsx";
import { BakeCard } from "./bake.tsx";
import { Balancing } from "./balancing.tsx";
import { Callers } from "./callers.tsx";
import { InstanceCard } from "./instance-card.tsx";
import { Processes } from "./processes.tsx";
import { RolloutCard, Version } from "./rollout.tsx";
import { ServiceHistory } from "./service-history.tsx";

/**
 * The results of checks are polled, because they change without an event. Each reply lists all instances, so a service with more
 * than `LIVE_CHECKS_INSTANCES_MAX` is read rarely, and its page says how old the results are.
 */
const LIVE_CHECKS_INSTANCES_MAX = 200;
const RARE_CHECKS_REFRESH_MS = 30_000;
/**
 * After an instance changes its state, the checks are read again with this delay per 1,000 instances, because each reply lists
 * all instances.
 */
const CHECKS_DELAY_MS = 500;

export function ServicePage({ services, applications, status }: Cluster) {
  const { name } = route.value;
  const service = services.data?.find((one) => one.name === name);
  const application = applications.find((one) => one.service === processOfService(name).application);
  const tools = service && !isManaged(application) && (
    <>
      <ActionButton action={register(service)} />
      <ActionButton action={removeService(service)} />
    </>
  );
  return (
    <Page title={name} note={service && summaryOf(service)} tools={tools}>
      <Notice text={service && isDown(service) && "Down: no instance is available to callers."} />
      {application && <Changes application={application} />}
      <Loaded from={services} denial={denied("service:read", name)}>
        {() =>
          service ? (
            <Instances service={service} application={application} status={status.data} />
          ) : application?.head ? (
            <>
              <Processes application={application} />
              <ServiceHistory application={application} />
            </>
          ) : (
            <p class="empty">This service does not exist.</p>
          )
        }
      </Loaded>
    </Page>
  );
}

/** Whether `dister run` has registered all instances. The tools and settings of the registry then do not apply. */
function isManaged(application: WatchedApplication | undefined): boolean {
  return application !== undefined && application.instances.length > 0 && application.others.length === 0;
}

/** The latest rollout and the bake, with the later one first. A rollout that is running or has failed came after the bake. */
function Changes({ application }: { application: WatchedApplication }) {
  const cards = [
    <BakeCard key="bake" application={application} />,
    <RolloutCard key="rollout" application={application} />,
  ];
  return <>{latestRollout(application)?.status === "done" ? cards : cards.toReversed()}</>;
}

interface InstancesProps {
  service: Service;
  /** The application that the service would be a process type of. */
  application: WatchedApplication | undefined;
  status: Status | undefined;
}

function Instances({ service, application, status }: InstancesProps) {
  const { name, instances } = service;
  const { query } = route.value;
  const checks = useChecks(service);
  const events = useEvents([{ service: name }]);
  const results = new Map(checks.data?.instances.map((one) => [one.id, one]));
  const rows = filterInstances(service, query);
  const isRegistry = !isManaged(application);
  // The page of an application opens the card of an instance unasked only if something is wrong with it.
  const usual = isRegistry ? rows[0] : rows.find((one) => !["passing", "starting"].includes(stateOf(one)));
  const selectedId = useSelectedId(rows, usual);
  const selected = instances.find(({ id }) => id === selectedId);
  return (
    <>
      <Notice level="warning" text={checks.error && `Check results cannot be refreshed: ${checks.error.message}`} />
      {isRegistry && <InstanceFilters instances={instances} />}
      {instances.length > LIVE_CHECKS_INSTANCES_MAX && checks.time && (
        <p>
          <small class="muted">Check results were</small> <ReadAgo time={checks.time} />
        </p>
      )}
      <div class="card">
        <InstanceTable
          service={service}
          application={application}
          rows={rows}
          results={results}
          selectedId={selectedId}
        />
      </div>
      {application && <Processes application={application} />}
      {application && <ServiceHistory application={application} />}
      <div class="halves">
        {selected && (
          <Detail id={query["instance"]}>
            <InstanceCard
              service={service}
              instance={selected}
              results={results.get(selected.id)}
              status={status}
              events={events}
            />
          </Detail>
        )}
        {!selected && selectedId !== undefined && (
          <Card title={selectedId}>
            <p class="empty">This instance is no longer registered.</p>
          </Card>
        )}
        {isRegistry && (
          <div class="stack">
            <Callers name={name} />
            {instances.length > 0 && <Balancing service={service} />}
          </div>
        )}
      </div>
    </>
  );
}

/**
 * Returns the id of the instance whose card is open: the one in the address, or else the `usual` one. Only the user changes it, by
 * a click or by a filter. A change in the cluster does not, because the buttons of the card would then act on another instance.
 */
function useSelectedId(rows: readonly Instance[], usual: Instance | undefined): string | undefined {
  const { instance, search, state, tag } = route.value.query;
  const filter = JSON.stringify([search, state, tag]);
  const last = useRef<{ id: string | undefined; filter: string }>({ id: undefined, filter });
  const isFilteredOut = last.current.filter !== filter && !rows.some(({ id }) => id === last.current.id);
  last.current = { id: instance ?? (isFilteredOut ? undefined : last.current.id) ?? usual?.id, filter };
  return last.current.id;
}

/** Reads the results of a service's checks, and reads them again whenever an instance changes its state. */
function useChecks({ name, instances }: Service) {
  const everyMs = instances.length > LIVE_CHECKS_INSTANCES_MAX ? RARE_CHECKS_REFRESH_MS : REFRESH_MS;
  const checks = useRead(() => client.services.checks(name), [name], everyMs);
  const states = instances.map(({ id, state }) => `${id} ${state}`).join();
  const read = useRef({ states, isScheduled: false }).current;
  useEffect(() => {
    if (read.states === states) return;
    read.states = states;
    if (read.isScheduled) return;
    read.isScheduled = true;
    const refresh = (): void => {
      read.isScheduled = false;
      checks.refresh();
    };
    setTimeout(refresh, (CHECKS_DELAY_MS * instances.length) / 1_000);
  }, [states]);
  return checks;
}

interface InstanceTableProps {
  service: Service;
  application: WatchedApplication | undefined;
  rows: readonly Instance[];
  results: ReadonlyMap<string, InstanceChecks>;
  selectedId: string | undefined;
}

function InstanceTable({ service, application, rows, results, selectedId }: InstanceTableProps) {
  const link = ({ id }: Instance) => (
    <a href={hrefWith({ instance: id })} aria-current={id === selectedId}>
      {visible(id)}
    </a>
  );
  const { type } = processOfService(service.name);
  const reporting = application?.instances.filter((one) => one.type === type && one.report) ?? [];
  const reportingById = new Map(reporting.map((one) => [one.id, one]));
  const version = ({ id }: Instance) => {
    const instance = reportingById.get(id);
    return application && instance && <Version application={application} instance={instance} />;
  };
  const latelyOf = ({ id }: Instance) => reportingById.get(id)?.report?.traffic?.lately;
  const reason = ({ id }: Instance): string => reasonOf(results.get(id));
  return (
    <Table
      label="Instances"
      rows={rows}
      idOf={({ id }) => id}
      empty={service.instances.length > 0 ? "No instance matches." : "No instances."}
      columns={[
        ["Instance", link],
        ["State", (one) => <Badge state={stateOf(one)} />, "state"],
        ["Address", (one) => visible(addressOf(one)), "optional"],
        ...(rows.some(hasZone)
          ? [["Zone", ({ zone = "" }: Instance) => visible(zone), "narrow optional"] as const]
          : []),
        ...(isManaged(application)
          ? []
          : [
              ["Weight", weightText, "number optional"] as const,
              ["Tags", ({ tags }: Instance) => <Tags tags={tags} />, "optional"] as const,
            ]),
        ...(reporting.length > 0 ? [["Runs", version, "fitted"] as const] : []),
        ...(rows.some(latelyOf)
          ? [
              ["Requests, 5 min", (one: Instance) => requestsText(latelyOf(one)), "narrow optional"] as const,
              ["Errors, 5 min", (one: Instance) => errorsText(latelyOf(one)), "narrow optional"] as const,
            ]
          : []),
        ...(rows.some(reason)
          ? [
              [
                "Reason",
                (one: Instance) => <span class="muted">{visible(reason(one))}</span>,
                "reasons wrapped optional",
              ] as const,
            ]
          : []),
      ]}
    />
  );
}

function summaryOf({ instances, slowStartMs, forgetMs, lastResort }: Service): string {
  const parts = [
    `${numberText(instances.filter(isInUse).length)} of ${countText(instances.length, "instance")} in use`,
    slowStartMs && `slow start ${durationText(slowStartMs)}`,
    forgetMs && `critical instances are removed after ${durationText(forgetMs)}`,
    lastResort === false && "no last resort",
  ];
  return parts.filter(Boolean).join(" · ");
}
