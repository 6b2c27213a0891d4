// `dister ps`: the processes that `dister run` reports for its instances.

import { basename } from "node:path";
import type { Client, Instance, Service } from "@dister/client";
import {
  configReports,
  durationText,
  grantedPrefixes,
  instanceProblems,
  isSupervised,
  type ProcessReport,
  processesOf,
  reportsPrefix,
} from "@dister/model";
import type { Reply } from "../terminal/output.ts";
import type { Column } from "../terminal/table.ts";
import { tableReply } from "../terminal/table-reply.ts";
import { serviceNamed } from "./services.ts";

const COLUMNS: readonly Column[] = [
  { title: "Service" },
  { title: "Instance" },
  { title: "Health" },
  { title: "Process", align: "right" },
  { title: "Pid", align: "right" },
  { title: "Version" },
  { title: "Release" },
  { title: "State" },
  { title: "Age", align: "right" },
  { title: "Restarts", align: "right" },
  { title: "Last end" },
];

/** An element of the JSON output. */
interface InstanceProcesses extends Pick<Instance, "id" | "state"> {
  readonly service: string;
  readonly since: string | undefined;
  readonly processes: readonly ProcessReport[];
}

/**
 * Lists the processes of one service, or of all services that the token can read.
 * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`.
 */
export async function processTable(client: Client, name: string | undefined): Promise<Reply> {
  const named = name === undefined ? undefined : await serviceNamed(client, name);
  const services = named === undefined ? await servicesWithReadableReports(client) : [named.value];
  const data: InstanceProcesses[] = [];
  for (const service of services) data.push(...(await readProcesses(client, service)));
  const problems = services.flatMap((service) => instanceProblems(service.name, service.instances));
  return tableReply({
    data,
    columns: COLUMNS,
    rows: data.flatMap(rowsOf),
    below: [
      ...data.flatMap(failingLines),
      ...services.flatMap(refusalLines),
      ...problems.map(({ title, advice }) => `${title}. ${advice}`),
    ],
    metadata: named?.metadata ?? {},
    empty: "no instances under dister run",
  });
}

async function servicesWithReadableReports(client: Client): Promise<Service[]> {
  const { rules } = await client.tokens.self();
  const keyPrefixes = grantedPrefixes(rules, "kv:read");
  const services = await client.services.listReadable();
  return services.filter(({ name }) => keyPrefixes.some((prefix) => reportsPrefix(name).startsWith(prefix)));
}

async function readProcesses(client: Client, { name, instances }: Service): Promise<InstanceProcesses[]> {
  const supervised = instances.filter(isSupervised);
  if (supervised.length === 0) return [];
  const values = new Map<string, unknown>();
  // A local read, like that of the services, also works while the cluster has no leader.
  for await (const { key, value } of client.kv.list(reportsPrefix(name), { consistency: "local" }))
    values.set(key, value);
  return supervised.map((instance) => {
    const { id, state, since } = instance;
    return { service: name, id, state, since, processes: processesOf(name, instance, (key) => values.get(key)) };
  });
}

/** Returns a table row for each process of an instance. An instance without processes gets one row too. */
function rowsOf({ service, id, state, processes }: InstanceProcesses): string[][] {
  const cells = processes.length === 0 ? [[]] : processes.map(processCells);
  return cells.map((ofProcess) => {
    const row = [service, id, state, ...ofProcess];
    return COLUMNS.map((_, at) => String(row[at] ?? "-"));
  });
}

function processCells({
  number,
  pid,
  version,
  release,
  folder,
  role,
  state,
  startedAt,
  restarts,
  lastEnd,
}: ProcessReport) {
  const end = lastEnd && `${lastEnd.reason} (${ageText(lastEnd.at)} ago)`;
  // Without a release, show the name of the folder. It tells versions apart if `--cwd` is a link such as `current`.
  const code = release ?? (folder && `${basename(folder)}/`);
  return [
    number,
    pid,
    version,
    code,
    role ? `${state} (${role})` : state,
    startedAt && ageText(startedAt),
    restarts,
    end,
  ];
}

function failingLines({ service, id, processes }: InstanceProcesses): string[] {
  const failing = processes.filter(({ state, output }) => state === "failing" && output);
  return failing.map(({ number, output }) => `Process ${number} of ${service} on ${id} fails its check: ${output}`);
}

function refusalLines({ name, instances }: Service): string[] {
  return instances
    .filter((instance) => isSupervised(instance) && instance.state !== "absent")
    .flatMap(({ id, meta }) =>
      configReports(meta).flatMap(({ refused }) =>
        refused === undefined || refused.trial !== undefined
          ? []
          : `${name} on ${id} cannot run the stored version: ${refused.reason}`,
      ),
    );
}

/** The time since a moment, in whole seconds. */
function ageText(time: string): string {
  return durationText(1_000 * Math.floor((Date.now() - Date.parse(time)) / 1_000));
}
