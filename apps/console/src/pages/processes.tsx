import type { Instance, Service, WatchEvent, Watched } from "@dister/client";
import { instanceProblems, isSupervised, type ProcessReport, processesOf, reportsPrefix } from "@dister/model";
import { signal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { client, denied } from "../live/session.ts";
import { useWatches } from "../live/use-watches.ts";
import { visible } from "../model/format.ts";
import { Ago, Badge } from "../parts/labels.tsx";
import { Card, Loaded, Notice } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";

/** The table marks the instances of the remaining problems too. */
const NOTICES_MAX = 3;

/** The class that colors each state of a process. */
const TONES: Readonly<Record<ProcessReport["state"], string>> = {
  starting: "unknown",
  serving: "passing",
  failing: "critical",
  draining: "draining",
  stopping: "draining",
  waiting: "warning",
};

interface Row {
  readonly instance: Instance;
  /** Missing in the only row of an instance that reports no processes. */
  readonly process?: ProcessReport;
}

/** The processes of the instances under `dister run`, as `dister ps` shows them. */
export function Processes({ service: { name, instances } }: { service: Service }) {
  const supervised = instances.filter(isSupervised);
  const denial = denied("kv:read", reportsPrefix(name));
  const reports = useReports(name, supervised.length > 0 && denial === undefined);
  if (supervised.length === 0) return null;
  const problems = instanceProblems(name, supervised).slice(0, NOTICES_MAX);
  const valueAt = (key: string): unknown => {
    const event = reports?.get(key);
    return event?.type === "put" ? event.value : undefined;
  };
  const rows = supervised.flatMap((instance): Row[] => {
    const processes = processesOf(name, instance, valueAt);
    return processes.length === 0 ? [{ instance }] : processes.map((process) => ({ instance, process }));
  });
  return (
    <>
      {problems.map(({ id, title, advice }) => (
        <Notice key={id} text={`${title}. ${advice}`} />
      ))}
      <Card title="Processes">
        <Loaded from={{ data: reports && rows, error: undefined }} denial={denial}>
          {(loaded) => <ProcessTable rows={loaded} />}
        </Loaded>
      </Card>
    </>
  );
}

function ProcessTable({ rows }: { rows: readonly Row[] }) {
  const stateOf = ({ process }: Row) => process && <Badge state={TONES[process.state]} text={process.state} />;
  const reasonOf = ({ process }: Row) => (
    <span>
      {process?.output && `${visible(process.output)} `}
      {process?.lastEnd && `${process.output ? "· " : ""}${visible(process.lastEnd.reason)} `}
      <Ago time={process?.lastEnd?.at} />
    </span>
  );
  return (
    <Table
      label="Processes"
      rows={rows}
      empty="No processes."
      isWide
      columns={[
        ["Instance", ({ instance }) => visible(instance.id)],
        ["Health", ({ instance }) => <Badge state={instance.state} />, "state"],
        ["Process", ({ process }) => process?.number, "tally"],
        ["Pid", ({ process }) => process?.pid, "number optional"],
        ["Version", ({ process }) => visible(process?.version ?? ""), "short"],
        ["State", stateOf, "versions"],
        ["Started", ({ process }) => <Ago time={process?.startedAt} />, "state optional"],
        ["Restarts", ({ process }) => process?.restarts, "tally"],
        ["Last failure", reasonOf, "wrapped optional"],
      ]}
    />
  );
}

/** Follows the keys with the reports of a service. Returns undefined until they are known. */
function useReports(service: string, isWanted: boolean) {
  const { state, follow } = useMemo(() => {
    const state = signal<{ readonly entries?: ReadonlyMap<string, WatchEvent> }>({});
    const follow = async (target: Watched, signal: AbortSignal): Promise<void> => {
      for await (const { entries } of client.watchState(target, { signal })) state.value = { entries };
    };
    return { state, follow };
  }, [service]);
  useWatches(isWanted ? [{ prefix: reportsPrefix(service) }] : [], follow);
  return state.value.entries;
}
