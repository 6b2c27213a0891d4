import {
  currentStage,
  type Rollout,
  type RolloutStatus,
  type RunningInstance,
  releaseWarning,
  versionText,
} from "@dister/deploy/internal/browser";
import { serviceOfProcess } from "@dister/model/deploys";
import { countText, durationText, numberText } from "@dister/model/text";
import { abortRollout } from "../actions/rollouts.ts";
import { hrefOf } from "../model/address.ts";
import { changesText, runsLabel, type WatchedApplication } from "../model/applications.ts";
import { visible } from "../model/format.ts";
import {
  isRecent,
  isReturning,
  latestRollout,
  participants,
  progressText,
  rolloutTitle,
  rolloutTone,
  type ServiceRollout,
  statusText,
  trafficOf,
} from "../model/rollouts.ts";
import { ActionButton } from "../parts/action-dialog.tsx";
import { Ago, Badge, nowMs } from "../parts/labels.tsx";
import { Card, Notice } from "../parts/layout.tsx";
import { Anomalies, Evidence, Retry } from "./traffic.tsx";

/** The maximum number of instances that are listed for one stage. */
const INSTANCES_SHOWN_MAX = 8;
const STEP_TITLES = {
  fetch: "Fetch",
  stop: "Stop",
  release: "Release command",
  start: "Start",
  compare: "Compare",
  switch: "Switch",
};
const OTHERS_TITLES: Partial<Record<RolloutStatus, string>> = { running: "Not chosen yet", done: "In no stage" };

/** Shows a line for each rollout that is running, or that has recently ended without success. */
export function RolloutLines({ rollouts }: { rollouts: readonly ServiceRollout[] }) {
  const shown = rollouts.filter((one) => one.status !== "done" && isRecent(one, nowMs.value));
  if (shown.length === 0) return null;
  return (
    <Card title="Rollouts">
      <ul class="problems">
        {shown.map((rollout) => (
          <li key={rollout.service}>
            <a href={hrefOf(`services/${rollout.service}`)}>
              <Status of={rollout} />
              <strong>{visible(`${rollout.service}: ${rollout.message ?? rolloutTitle(rollout)}`)}</strong>
              <span class="muted">{visible(progressText(rollout))}</span>
            </a>
          </li>
        ))}
      </ul>
    </Card>
  );
}

export function Status({ of }: { of: Pick<Rollout, "status" | "failure"> }) {
  return <Badge state={rolloutTone(of)} text={statusText(of)} />;
}

/** Shows the latest rollout of an application, if it has had one. */
export function RolloutCard({ application }: { application: WatchedApplication }) {
  const rollout = latestRollout(application);
  // An automatic rollback has its own card, and "done" beside it would mislead.
  if (
    rollout === undefined ||
    (application.verdict?.status === "rejected" && application.verdict.runId === rollout.runId)
  )
    return null;
  const { status, message, author, startedAt, changes, warnings, failure } = rollout;
  const { all, stages, others } = participants(rollout, application.instances);
  const returningCount = all.filter((instance) => isReturning(rollout, instance)).length;
  const hasStages = returningCount > 0 || isRecent(rollout, Date.now());
  // The card of the bake has the later counts of the same version.
  const traffic = application.bake?.runId === rollout.runId ? undefined : trafficOf(rollout, all);
  const tools = status === "running" && <ActionButton action={abortRollout(rollout)} />;
  return (
    <Card title={rolloutTitle(rollout)} note={<Status of={rollout} />} tools={tools}>
      <div class="part stack rollout">
        <p class="row between">
          <span class="row">
            {message && <q>{visible(message)}</q>}
            <span class="muted">{visible(changesText(changes))}</span>
          </span>
          <span class="muted">
            Started by {visible(author)}, <Ago time={startedAt} />
          </span>
        </p>
        {status !== "running" && <Outcome rollout={rollout} returningCount={returningCount} />}
        {warnings?.map((text) => (
          <Notice key={text} level="warning" text={`Warning: ${text}`} />
        ))}
        {status === "running" && <Anomalies traffic={traffic} />}
        <Evidence traffic={traffic} failure={failure} />
        <Retry service={application.service} change={rollout} failure={failure} />
        {hasStages && (
          <ol class="stages" aria-label="Stages">
            {stages.map((members, at) => (
              <Stage key={at} application={application} rollout={rollout} at={at} members={members} />
            ))}
          </ol>
        )}
        {hasStages && others.length > 0 && (
          <div class="row others">
            <span class="muted">{OTHERS_TITLES[status] ?? "Not affected"}</span>
            <Members application={application} rollout={rollout} members={others} />
          </div>
        )}
      </div>
    </Card>
  );
}

function Outcome({ rollout, returningCount }: { rollout: Rollout; returningCount: number }) {
  const { status, stages } = rollout;
  const word = statusText(rollout);
  const stage = currentStage(rollout) + 1;
  const place = status === "done" || stage === 0 ? "" : ` in stage ${stage} of ${stages.length}`;
  const instances =
    returningCount === 0 ? "no listed instance runs it" : `still returning: ${countText(returningCount, "instance")}`;
  const inconclusive = rollout.failure?.isInconclusive
    ? "The version was not shown to be harmful, but neither to be safe. "
    : "";
  const afterFailure = rollout.isKept
    ? "The version stays until you roll it back, because it may have migrated its data."
    : `The change was not stored; ${instances}.`;
  const effect =
    status === "done"
      ? `All stages have passed, and ${versionText(rollout)} was stored.`
      : `${inconclusive}${afterFailure} ${releaseWarning(rollout) ?? ""}`.trimEnd();
  return (
    <div role="status" class={`notice ${rolloutTone(rollout)}`}>
      <strong>{visible(word.charAt(0).toUpperCase() + word.slice(1) + place)}.</strong> {visible(effect)}
      {rollout.failure && <p class="reason">{visible(progressText(rollout))}</p>}
    </div>
  );
}

interface StageProps {
  application: WatchedApplication;
  rollout: Rollout;
  at: number;
  members: readonly RunningInstance[];
}

function Stage({ application, rollout, at, members }: StageProps) {
  const { step, size, instances: ids } = rollout.stages[at]!;
  const { tone, text, part } = stageProgress({ rollout, at, members });
  const endedCount = (ids?.length ?? 0) - members.length;
  return (
    <li class={tone} aria-current={rollout.status === "running" && at === currentStage(rollout) && "step"}>
      <h3>
        {STEP_TITLES[step]}{" "}
        <span class="muted">· {size === "100%" ? "all" : size === "1" ? "one" : visible(size)}</span>
      </h3>
      <div class="track">
        <span style={{ width: `${100 * part}%` }} />
      </div>
      <small class="progress">{text}</small>
      <Members application={application} rollout={rollout} members={members} at={at} />
      {endedCount > 0 && <small class="muted">{countText(endedCount, "instance")} ended</small>}
      {ids?.length === 0 && <small class="muted">No further instance</small>}
    </li>
  );
}

/**
 * Returns the color, the text, and the progress of a stage. `part` is the filled fraction of its bar, from 0 to 1, which grows
 * during the soak.
 */
function stageProgress({ rollout, at, members }: Omit<StageProps, "application">): {
  tone: string;
  text: string;
  part: number;
} {
  const { runId, status, phase, soakMs, updatedAt, stages } = rollout;
  const current = currentStage(rollout);
  if (at > current) return { tone: "unknown", text: status === "running" ? "waiting" : "not reached", part: 0 };
  if (at < current || status === "done") return { tone: "passing", text: "passed", part: 1 };
  if (status !== "running") return { tone: rolloutTone(rollout), text: visible(status), part: 1 };
  if (phase === "verifying") return { tone: "trial", text: phase, part: 1 };
  const { step, instances = [] } = stages[at]!;
  if (step === "stop") return { tone: "trial", text: "stopping", part: 0 };
  if (step === "release") return { tone: "trial", text: "running", part: 0 };
  if (phase === "changing" && step !== "switch")
    return { tone: "trial", text: step === "fetch" ? "fetching" : "starting", part: 0 };
  if (phase === "changing") {
    const count = members.filter(({ report }) => report?.trial?.id === runId && report.trial.step === step).length;
    return { tone: "trial", text: `changing, ${count} of ${instances.length}`, part: 0 };
  }
  // This is only an estimate. The rollout uses a different clock, and counts only the time in which all its instances pass.
  const soakedMs = Math.max(0, nowMs.value - Date.parse(updatedAt));
  if (soakedMs > soakMs) return { tone: "trial", text: "awaiting the verdict", part: 1 };
  const text = `soaking, ${durationText(Math.floor(soakedMs / 1_000) * 1_000)} of ${durationText(soakMs)}`;
  return { tone: "trial", text, part: soakedMs / (soakMs || 1) };
}

function Members({ application, rollout, members, at = -1 }: Omit<StageProps, "at"> & { at?: number }) {
  const isCause = ({ name }: RunningInstance) => Number(name === rollout.failure?.instance);
  // An instance passes through several stages. Only its latest stage shows what it runs.
  const advanced = new Set(rollout.stages.slice(at + 1).flatMap(({ instances = [] }) => instances));
  const isFetching = rollout.stages[at]?.step === "fetch";
  const shown = members
    .toSorted((a, b) => isCause(b) - isCause(a) || a.name.localeCompare(b.name))
    .slice(0, INSTANCES_SHOWN_MAX);
  return (
    <ul class="participants">
      {shown.map((member) => {
        const { type, id, name, state } = member;
        return (
          <li key={name}>
            <a href={hrefOf(`services/${serviceOfProcess(application.service, type)}`, { instance: id })}>
              <span class={`dot ${state}`} role="img" aria-label={state} title={state} />
              <strong>{visible(name)}</strong>
              {!advanced.has(name) && name === rollout.failure?.instance && (
                <small class="version critical">cause</small>
              )}
              {advanced.has(name) ? null : isReturning(rollout, member) ? (
                <small class="version warning">returning</small>
              ) : (
                !isFetching && <Version application={application} instance={member} />
              )}
            </a>
          </li>
        );
      })}
      {members.length > shown.length && <li class="muted">and {numberText(members.length - shown.length)} more</li>}
    </ul>
  );
}

/** A label with the version that an instance runs. */
export function Version({ application, instance }: { application: WatchedApplication; instance: RunningInstance }) {
  const label = runsLabel(application, instance);
  if (label === undefined) return null;
  return <small class={`version ${label.isOnTrial ? "trial" : "unknown"}`}>{visible(label.text)}</small>;
}
