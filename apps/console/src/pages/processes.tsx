import { type ProcessReport, problemsOf, type RunningInstance } from "@dister/deploy/internal/browser";
import { bytesText } from "@dister/model/text";
import { applicationDenial } from "../live/use-applications.ts";
import { isStarting, type WatchedApplication } from "../model/applications.ts";
import { visible } from "../model/format.ts";
import { Ago, Badge } from "../parts/labels.tsx";
import { Card, Loaded, Notice } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";

/** At most this many problems get a notice. */
const NOTICES_MAX = 3;
const NO_ADDRESSES =
  "The balancer does not pass on the addresses of visitors, so one visitor could count as many. For nginx, add this line beside proxy_pass: proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;";

/** The class that colors each state of a process. */
const TONES: Readonly<Record<ProcessReport["state"], string>> = {
  starting: "unknown",
  serving: "passing",
  busy: "warning",
  failing: "critical",
  draining: "draining",
  stopping: "draining",
  waiting: "warning",
};

interface Row {
  readonly instance: RunningInstance;
  /** Undefined for an instance that reports no processes, which still gets one row. */
  readonly process?: ProcessReport;
}

/** The problems of an application, and the processes of all its types, as `dister ps` shows them. */
export function Processes({ application }: { application: WatchedApplication }) {
  const { service, instances, hasRecords } = application;
  // The card of the bake shows its problems.
  const problems = problemsOf(application)
    .filter(({ type }) => type !== "rolledBack" && type !== "alert")
    .slice(0, NOTICES_MAX);
  const rows = instances.flatMap((instance): Row[] => {
    const { processes = [] } = instance.report ?? {};
    return processes.length === 0 ? [{ instance }] : processes.map((process) => ({ instance, process }));
  });
  return (
    <>
      {problems.map(({ title, advice }) => (
        <Notice key={title} text={`${title}. ${advice}`} />
      ))}
      <Notice level="warning" text={instances.some(({ report }) => report?.traffic?.lacksAddresses) && NO_ADDRESSES} />
      {rows.length > 0 && (
        <Card title="Processes">
          <Loaded from={{ data: hasRecords ? rows : undefined, error: undefined }} denial={applicationDenial(service)}>
            {(loaded) => <ProcessTable rows={loaded} />}
          </Loaded>
        </Card>
      )}
    </>
  );
}

function ProcessTable({ rows }: { rows: readonly Row[] }) {
  const stateOf = ({ instance, process }: Row) =>
    process ? (
      <Badge state={TONES[process.state]} text={process.state} />
    ) : (
      <Badge state={isStarting(instance) ? "starting" : instance.state} />
    );
  const releaseOf = ({ process }: Row) =>
    process?.release && <span title={visible(process.release)}>{visible(process.release)}</span>;
  const versionOf = ({ process }: Row) => (
    <>
      {process?.version !== "#0" && visible(process?.version ?? "")}{" "}
      {process?.role && <small class="version trial">{visible(process.role)}</small>}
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
        ["Instance", ({ instance }) => visible(instance.name), "fitted"],
        ["Process", ({ process }) => process?.number, "tally optional"],
        ["Pid", ({ process }) => process?.pid, "number optional"],
        ...(rows.some(releaseOf) ? [["Release", releaseOf, "short"] as const] : []),
        ["Version", versionOf],
        ["State", stateOf, "versions"],
        ["Started", ({ process }) => <Ago time={process?.startedAt} />, "versions optional"],
        ["Memory", ({ process }) => process?.memoryBytes && bytesText(process.memoryBytes), "optional"],
        ["Restarts", ({ process }) => process?.restarts, "tally"],
        ["Last failure", reasonOf, "wrapped optional"],
      ]}
    />
  );
}
