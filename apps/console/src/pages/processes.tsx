import type { Instance, Service } from "@dister/client";
import { instanceProblems, isSupervised, type ProcessReport, processesOf, reportsPrefix } from "@dister/model";
import { denied } from "../live/session.ts";
import { useReports } from "../live/use-reports.ts";
import { visible } from "../model/format.ts";
import { Ago, Badge } from "../parts/labels.tsx";
import { Card, Loaded, Notice } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";

/** At most this many problems get a notice. The instances with further problems are still marked in the table. */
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
  /** Undefined for an instance that reports no processes, which still gets one row. */
  readonly process?: ProcessReport;
}

/** The processes of the instances under `dister run`, as `dister ps` shows them. */
export function Processes({ service: { name, instances } }: { service: Service }) {
  const supervised = instances.filter(isSupervised);
  const denial = denied("kv:read", reportsPrefix(name));
  const reports = useReports(supervised.length > 0 ? [name] : []);
  if (supervised.length === 0) return null;
  const problems = instanceProblems(name, supervised).slice(0, NOTICES_MAX);
  const rows = supervised.flatMap((instance): Row[] => {
    const processes = processesOf(name, instance, (key) => reports?.get(key));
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
  const stateOf = ({ instance, process }: Row) =>
    process ? <Badge state={TONES[process.state]} text={process.state} /> : <Badge state={instance.state} />;
  const releaseOf = ({ process }: Row) =>
    process?.release && <span title={visible(process.release)}>{visible(process.release)}</span>;
  const versionOf = ({ process }: Row) => (
    <>
      {visible(process?.version ?? "")} {process?.role && <small class="version trial">{visible(process.role)}</small>}
    </>
  );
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
        ["Process", ({ process }) => process?.number, "tally optional"],
        ["Pid", ({ process }) => process?.pid, "number optional"],
        ["Version", versionOf, "narrow"],
        ...(rows.some(releaseOf) ? [["Release", releaseOf, "short"] as const] : []),
        ["State", stateOf, "versions"],
        ["Started", ({ process }) => <Ago time={process?.startedAt} />, "versions optional"],
        ["Restarts", ({ process }) => process?.restarts, "tally"],
        ["Last failure", reasonOf, "wrapped optional"],
      ]}
    />
  );
}
