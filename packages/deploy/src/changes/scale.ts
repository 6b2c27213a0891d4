import { deployKeys } from "@dister/model/deploys";
import { conflict } from "@dister/types/internal";
import { checkInteger } from "@dister/types/internal/arguments";
import { type Application, type DeployClient, readApplication } from "../records/application.ts";
import { assertAgreement, jobProblems, namesText } from "../records/problems.ts";
import { type Counts, NO_VERSION } from "../records/version.ts";
import { awaitConvergence, type Following, type FollowOptions } from "../rollout/convergence.ts";
import { Context, notFound, type OperationOptions, refused } from "../rollout/operation.ts";
import { timeLimitsOf } from "../rollout/plan.ts";
import { PROCESS_TYPE, processSettings } from "../settings/settings.ts";
import { COUNT_MAX } from "../settings/table.ts";

export interface ScaleResult {
  /** All counts that are set now. */
  readonly counts: Counts;
  readonly warnings: readonly string[];
  /** Which instances of the changed types have the new count. Check `behind`, which is no error. Absent after a dry run. */
  readonly following?: Following | undefined;
}

/**
 * Sets how many processes of some types run on each machine, without replacing a process. A count outlasts deploys and rollbacks.
 * @param changes - the counts by process type, from 0 to 256. `undefined` returns a type to the count in its settings.
 * @throws DisterError `DISTER_ERR_INVALID` for an unknown type, or several processes of a type with a fixed port;
 * `DISTER_ERR_SERVICE_NOT_FOUND`; `DISTER_ERR_DRIFTED` while a machine has drifted; `DISTER_ERR_CONFLICT` while a failed release
 * command lets no process start; and the errors of the client.
 */
export async function scale(
  client: DeployClient,
  service: string,
  changes: Readonly<Record<string, number | undefined>>,
  options: OperationOptions & FollowOptions = {},
): Promise<ScaleResult> {
  const context = new Context(client, service, options);
  for (const [type, count] of Object.entries(changes)) checkInteger(`the count of ${type}`, count ?? 0, 0, COUNT_MAX);
  for (;;) {
    const application = await readApplication(client, service, { signal: options.signal });
    assertAgreement(application);
    checkTypes(application, changes);
    const [problem] = application.isHeld ? jobProblems(application) : [];
    if (problem !== undefined && Object.values(changes).some((count) => count !== 0))
      throw conflict("releaseCommandDone", `${problem.title}. ${problem.advice}`);
    const entries = Object.entries({ ...application.counts, ...changes });
    const counts = Object.fromEntries(entries.filter(([, count]) => count !== undefined)) as Counts;
    const concerned = application.instances.filter(({ type }) => Object.hasOwn(changes, type));
    const overriding = concerned.filter(({ report }) => report?.overrides.includes("count"));
    const warnings =
      overriding.length === 0
        ? []
        : [`--count on the command line of dister run still applies on ${namesText(overriding)}`];
    if (options.dryRun) return { counts, warnings };
    const { scale: key } = deployKeys(service);
    const put = { op: "put", key, value: JSON.stringify(counts), message: options.message } as const;
    if ((await context.write([{ key, modifyIndex: application.scaleIndex }], [put])) === undefined) continue;
    const goal = { types: Object.keys(changes), expected: concerned.map(({ name }) => name) };
    const limits = timeLimitsOf((application.head?.current ?? NO_VERSION).settings);
    return { counts, warnings, following: await awaitConvergence(context, goal, { ...options, ...limits }) };
  }
}

function checkTypes(
  { service, head, counts, instances }: Application,
  changes: Readonly<Record<string, number | undefined>>,
): void {
  const { settings } = head?.current ?? NO_VERSION;
  const known = new Set([
    ...Object.keys(settings.processes),
    ...instances.map(({ type }) => type),
    ...Object.keys(counts),
  ]);
  if (known.size === 0) throw notFound(service, `${service} has neither settings nor an instance of dister run`);
  for (const [type, count = 0] of Object.entries(changes)) {
    if (!known.has(type) || !PROCESS_TYPE.test(type))
      throw refused(`${service} has no process type ${type}. Its types are ${[...known].join(", ")}`);
    if (count > 1 && processSettings(settings, type)?.port !== undefined)
      throw refused(`${type} has a fixed port, so it can have only one process on each machine`);
  }
}
