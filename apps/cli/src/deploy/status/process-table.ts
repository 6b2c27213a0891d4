// `dister ps`: the processes that `dister run` reports for its instances.

import { basename } from "node:path";
import type { Client } from "@dister/client";
import {
  type Application,
  jobText,
  type ProcessReport,
  problemsOf,
  type RunningInstance,
  releaseJobOf,
  scaledCount,
  type Totals,
} from "@dister/deploy/internal/browser";
import { bytesText, commandLine, durationText, numberText } from "@dister/model/text";
import type { Reply } from "../../terminal/output.ts";
import type { Column } from "../../terminal/table.ts";
import { tableReply } from "../../terminal/table-reply.ts";
import { bakeLine } from "../text/bake-text.ts";
import { addressWarnings } from "../text/traffic-text.ts";
import { assertKnown, readAllLocally, readLocally } from "./applications.ts";

const COLUMNS: readonly Column[] = [
  { title: "Service" },
  { title: "Type" },
  { title: "Instance" },
  { title: "Health" },
  { title: "Requests", align: "right" },
  { title: "Errors", align: "right" },
  { title: "Process", align: "right" },
  { title: "Pid", align: "right" },
  { title: "Release" },
  { title: "Version" },
  { title: "State" },
  { title: "Age", align: "right" },
  { title: "Memory", align: "right" },
  { title: "Restarts", align: "right" },
  { title: "Last end" },
];

/** An element of the JSON output. */
interface InstanceProcesses extends Pick<RunningInstance, "type" | "id" | "state" | "since"> {
  readonly service: string;
  readonly processes: readonly ProcessReport[];
  /** The settings that the command line of `dister run` replaces. */
  readonly overrides: readonly string[];
  /** The requests and errors of the last five minutes. Absent unless the program speaks HTTP. */
  readonly lately: Totals | undefined;
  readonly lacksAddresses: boolean;
  /** The number of the service's version that is baking. */
  readonly onBake: number | undefined;
}

/**
 * Lists the processes of one service, or of all services that the token can read.
 * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`.
 */
export async function processTable(client: Client, name: string | undefined): Promise<Reply> {
  const read =
    name === undefined
      ? (await readAllLocally(client)).filter((one) => !one.isDenied)
      : [await readLocally(client, name)];
  const applications = read.map(({ application }) => application);
  if (name !== undefined) assertKnown(applications[0]!);
  const { metadata = {} } = read.find((one) => one.metadata.stale) ?? read[0] ?? {};
  const data = applications.flatMap(({ service, instances, head, bake }) =>
    instances.map(({ type, id, state, since, report }): InstanceProcesses => {
      const { processes = [], overrides = [], traffic } = report ?? {};
      // Without a leader, nobody notices that a machine has died.
      return {
        service,
        type,
        id,
        state: metadata.stale && state !== "absent" ? "unknown" : state,
        since,
        processes,
        overrides,
        lately: traffic?.lately,
        lacksAddresses: traffic?.lacksAddresses ?? false,
        onBake: bake && head!.bake!.mode !== "off" ? head!.current.number : undefined,
      };
    }),
  );
  const local = commandLine("rollback --local", name ?? "SERVICE");
  const outage = `The cluster has no majority, so this is only what it knew last. To roll back, run "${local}" on each machine.`;
  return tableReply({
    data,
    columns: COLUMNS,
    rows: data.flatMap(rowsOf),
    below: [
      ...(data.some(({ lately }) => lately) ? ["Requests and errors are those of the last five minutes."] : []),
      ...data.flatMap(noteLines),
      ...applications.flatMap((application) => bakeLine(application) ?? []),
      ...applications.flatMap(({ service, instances }) => addressWarnings(service, instances)),
      ...applications.flatMap(scaleLines),
      ...applications.flatMap(jobLines),
      ...applications.flatMap(problemsOf).map(({ title, advice }) => `${title}. ${advice}`),
      ...(metadata.stale ? [outage] : []),
    ],
    metadata,
    empty: "no instances under dister run",
  });
}

/** Returns a table row for each process of an instance. An instance without processes gets one row too. */
function rowsOf({ service, type, id, state, processes, lately }: InstanceProcesses): string[][] {
  const cells = processes.length === 0 ? [[]] : processes.map(processCells);
  const counts = lately ? [lately.requests, lately.errors].map(numberText) : ["-", "-"];
  return cells.map((ofProcess, position) => {
    // The counts belong to the instance, so only its first row has them.
    const row = [service, type, id, state, ...(position === 0 ? counts : ["", ""]), ...ofProcess];
    return COLUMNS.map((_, at) => String(row[at] ?? "-"));
  });
}

function processCells({
  number,
  pid,
  version,
  release,
  directory,
  role,
  state,
  startedAt,
  memoryBytes,
  restarts,
  lastEnd,
}: ProcessReport) {
  const end = lastEnd && `${lastEnd.reason} (${ageText(lastEnd.at)} ago)`;
  // Without a release, show the name of the directory. It tells versions apart if `--cwd` is a link such as `current`.
  const code = release ?? (directory && `${basename(directory)}/`);
  return [
    number,
    pid,
    code,
    version === "#0" ? undefined : version,
    role ? `${state} (${role})` : state,
    startedAt && ageText(startedAt),
    memoryBytes && bytesText(memoryBytes),
    restarts,
    end,
  ];
}

function noteLines({ service, type, id, processes, overrides }: InstanceProcesses): string[] {
  const failing = processes.filter(({ state, output }) => state === "failing" && output);
  return [
    ...failing.map(
      ({ number, output }) => `Process ${number} of ${service} (${type}) on ${id} fails its check: ${output}`,
    ),
    ...(overrides.length > 0
      ? [`${service} (${type}) on ${id} takes these settings from its command line: ${overrides.join(", ")}`]
      : []),
  ];
}

function jobLines(application: Application): string[] {
  const job = releaseJobOf(application);
  return job?.status === "pending" || job?.status === "running" ? [`${application.service}: ${jobText(job)}`] : [];
}

function scaleLines({ service, counts }: Application): string[] {
  const words = Object.keys(counts).map((type) => `${type}=${scaledCount(counts, type)}`);
  return words.length === 0 ? [] : [`${service} is scaled to ${words.join(" ")}`];
}

/** The time since a moment, in whole seconds. */
function ageText(time: string): string {
  return durationText(1_000 * Math.floor((Date.now() - Date.parse(time)) / 1_000));
}
