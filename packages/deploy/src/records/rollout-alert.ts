import { integer, object, optional, parse, text } from "@dister/model/shape";
import { FAILURE, type RolloutFailure } from "./rollout.ts";
import { RELEASE, type Version } from "./version.ts";

/** A version without canaries has failed its callers, or has failed after `recreate` had stored it. The key lasts until the next head. */
export interface RolloutAlert extends Pick<Version, "runId" | "number" | "release"> {
  readonly failure: RolloutFailure;
  /** The shell command that announces the alert, and the `startId` of the instance that runs it. */
  readonly notify?: string | undefined;
  readonly notifier?: string | undefined;
}

const ALERT = object<RolloutAlert>({
  runId: text,
  number: integer(),
  release: RELEASE,
  failure: FAILURE,
  notify: optional(text),
  notifier: optional(text),
});

export const parseRolloutAlert = (json: unknown): RolloutAlert | undefined => parse(ALERT, json);
