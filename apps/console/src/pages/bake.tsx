import {
  BAKE,
  type Bake,
  type BakePolicy,
  bakeMode,
  bakeSummary,
  changesBetween,
  type RolloutFailure,
  versionText,
} from "@dister/deploy/internal/browser";
import { countText, durationText, numberText } from "@dister/model/text";
import { acceptVersion } from "../actions/rollouts.ts";
import type { WatchedApplication } from "../model/applications.ts";
import { visible } from "../model/format.ts";
import { ActionButton } from "../parts/action-dialog.tsx";
import { Ago, Badge } from "../parts/labels.tsx";
import { Card, Notice } from "../parts/layout.tsx";
import { Anomalies, Evidence, Retry } from "./traffic.tsx";

const EFFECTS: Readonly<Record<BakePolicy["mode"], string>> = {
  rollback: "The version is rolled back if it harms its visitors.",
  warn: "Harm raises an alert, and nothing is rolled back.",
  off: "Nothing judges the version. Old processes stay for the pages that are open.",
};

/** Shows the bake that is running, or the automatic rollback or the alerts that the last one has left. */
export function BakeCard({ application }: { application: WatchedApplication }) {
  const { bake, verdict } = application;
  if (bake !== undefined) return <Running application={application} bake={bake} />;
  return verdict?.status === "rejected" || verdict?.alerts.length ? <Ended application={application} /> : null;
}

function Running({ application, bake }: { application: WatchedApplication; bake: Bake }) {
  const { current, bake: policy } = application.head!;
  const { elapsedMs, alerts, isFormerBroken } = bake;
  const isJudged = policy!.mode !== "off";
  const traffic = isJudged ? bakeSummary(application) : undefined;
  const requests = Math.max(bake.requests, traffic?.new.requests ?? 0);
  const age = elapsedMs < 60_000 ? "less than a minute" : durationText(60_000 * Math.floor(elapsedMs / 60_000));
  return (
    <Card
      title={`Bake of ${versionText(current)}`}
      note={alerts.length > 0 ? <Badge state="critical" text="alert" /> : <Badge state="trial" text="running" />}
      tools={<ActionButton action={acceptVersion(application)} />}
    >
      <div class="part stack rollout">
        <p>
          {isFormerBroken ? `The version before it no longer works. ${EFFECTS.warn}` : EFFECTS[bakeMode(policy!, bake)]}{" "}
          {isJudged && (
            <span class="muted">
              Judged for {age} and {countText(requests, "request")}. It takes at least {durationText(BAKE.minMs)} and{" "}
              {numberText(BAKE.requests)} requests, and at most {durationText(BAKE.maxMs)}.
            </span>
          )}
        </p>
        <Alerts alerts={alerts} />
        <Anomalies traffic={traffic} />
        <Evidence traffic={traffic} failure={alerts.at(-1)} />
      </div>
    </Card>
  );
}

function Ended({ application }: { application: WatchedApplication }) {
  const { service, head, verdict } = application;
  const { status, version, at, failure, alerts } = verdict!;
  const { current } = head!;
  const isRejected = status === "rejected";
  const restored = isRejected && versionText({ ...current, number: current.restores! });
  return (
    <Card
      title={`Bake of ${versionText(version)}`}
      note={<Badge state="critical" text={isRejected ? "rolled back" : "alert"} />}
      tools={<ActionButton action={acceptVersion(application)} />}
    >
      <div class="part stack rollout">
        {restored && (
          <div role="status" class="notice critical">
            <strong>Rolled back.</strong> {visible(`${restored} was restored`)} <Ago time={at} />.
            <p class="reason">{visible(failure?.reason ?? "")}</p>
          </div>
        )}
        <Alerts alerts={alerts} />
        <Evidence failure={failure ?? alerts.at(-1)} />
        <Retry service={service} change={{ ...version, changes: changesBetween(current, version) }} failure={failure} />
      </div>
    </Card>
  );
}

function Alerts({ alerts }: { alerts: readonly RolloutFailure[] }) {
  return (
    <>
      {alerts.map(({ reason }) => (
        <Notice key={reason} text={`Alert: ${reason}. Roll the version back, or accept it.`} />
      ))}
    </>
  );
}
