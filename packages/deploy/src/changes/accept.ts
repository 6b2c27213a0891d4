// Ends a bake early, or waits for its end.

import { DisterError } from "@dister/types";
import { conflict } from "@dister/types/internal";
import { type Application, type DeployClient, readApplication } from "../records/application.ts";
import { readWithLists } from "../records/history.ts";
import { assertAgreement, bakeProblems } from "../records/problems.ts";
import type { Version } from "../records/version.ts";
import { Context, type OperationOptions, refused } from "../rollout/operation.ts";
import { closeRollout, nextPosition, storeHead, unchanged } from "../rollout/writes.ts";

export interface WaitOptions extends OperationOptions {
  /** Called about once a second while the bake lasts. */
  readonly onBake?: ((application: Application) => void) | undefined;
}

export interface AcceptOptions extends OperationOptions {
  /** The `runId` of the version that the caller takes for current. With any other, nothing is changed. */
  readonly runId?: string | undefined;
}

const POLL_MS = 1_000;

/**
 * Ends the bake of the current version, which stops the processes of the version before it at once. It also dismisses the
 * alerts, or the automatic rollback, that the last bake or rollout has left.
 * @returns the current version, and whether it was baking.
 * @throws DisterError `DISTER_ERR_NOTHING_TO_DO`; `DISTER_ERR_CONFLICT` if `runId` is not current; `DISTER_ERR_DRIFTED`;
 * `DISTER_ERR_LOCK_HELD` during a rollout; and the errors of the client.
 */
export async function accept(
  client: DeployClient,
  service: string,
  options: AcceptOptions = {},
): Promise<{ readonly version: Version; readonly wasBaking: boolean }> {
  const context = new Context(client, service, options);
  for (;;) {
    const stored = await readWithLists(client, service, { signal: options.signal });
    const { head, bake, trial } = stored;
    assertAgreement(stored);
    if (trial !== undefined) {
      const message = `a rollout of ${service} is running, and only its stored version can be accepted. Wait until it has ended`;
      throw new DisterError("DISTER_ERR_LOCK_HELD", { name: service }, { message });
    }
    if (options.runId !== undefined && options.runId !== head?.current.runId)
      throw conflict("currentVersion", `${service} has got another version in the meantime`);
    const hasProblem = bakeProblems(stored).length > 0;
    if (head === undefined || (bake === undefined && !hasProblem))
      throw refused(`no version of ${service} is baking`, "DISTER_ERR_NOTHING_TO_DO");
    const result = { version: head.current, wasBaking: bake !== undefined };
    const next = { ...head, ...nextPosition(stored, context.newId()) };
    const operations = [...closeRollout(stored, "", context.stamp.at), ...storeHead(stored, next)];
    if (options.dryRun || (await context.write(unchanged(stored), operations)) !== undefined) return result;
  }
}

/**
 * Waits until a version is no longer baking, and returns the application as it is then. Its `verdict` is missing if a
 * person or a later change has ended the bake.
 * @throws the reason of the signal, and the errors of the client after an outage of two minutes.
 */
export async function awaitBake(
  client: DeployClient,
  { service, runId }: { readonly service: string; readonly runId: string },
  options: WaitOptions = {},
): Promise<Application> {
  const context = new Context(client, service, options);
  for (; ; await context.pause(POLL_MS)) {
    const application = await context.persist((call) => readApplication(client, service, call));
    const { bake, head } = application;
    // Only a continued bake has a target of its own.
    if (bake === undefined || (bake.runId !== runId && head!.bakeTarget === undefined)) return application;
    options.onBake?.(application);
  }
}
