import {
  changesBetween,
  PROBATION,
  type Probation,
  type ProbationTerms,
  probationMode,
  probationSummary,
  type RolloutFailure,
  versionText,
} from "@dister/deploy/browser";
import { countText, durationText, numberText } from "@dister/model";
import { acceptVersion } from "../actions/rollouts.ts";
import type { WatchedApplication } from "../model/applications.ts";
import { visible } from "../model/format.ts";
import { ActionButton } from "../parts/action-dialog.tsx";
import { Ago, Badge } from "../parts/labels.tsx";
import { Card, Notice } from "../parts/layout.tsx";
import { Evidence, Retry, Suspicions } from "./traffic.tsx";

const EFFECTS: Readonly<Record<ProbationTerms["mode"], string>> = {
  undo: "The version is undone if it harms its visitors.",
  warn: "Harm raises an alarm, and nothing is undone.",
  off: "Nothing judges the version. Old processes stay for the pages that are open.",
};

/** Shows the probation that is running, or the rejection or the alarms that the last one has left. */
export function ProbationCard({ application }: { application: WatchedApplication }) {
  const { probation, verdict } = application;
  if (probation !== undefined) return <Running application={application} probation={probation} />;
  return verdict?.status === "rejected" || verdict?.alarms.length ? <Ended application={application} /> : null;
}

function Running({ application, probation }: { application: WatchedApplication; probation: Probation }) {
  const { current, probation: terms } = application.head!;
  const { elapsedMs, alarms, isFormerBroken } = probation;
  const isJudged = terms!.mode !== "off";
  const traffic = isJudged ? probationSummary(application) : undefined;
  const requests = Math.max(probation.requests, traffic?.new.requests ?? 0);
  const age = elapsedMs < 60_000 ? "less than a minute" : durationText(60_000 * Math.floor(elapsedMs / 60_000));
  return (
    <Card
      title={`Probation of ${versionText(current)}`}
      note={alarms.length > 0 ? <Badge state="critical" text="alarm" /> : <Badge state="trial" text="running" />}
      tools={<ActionButton action={acceptVersion(application)} />}
    >
      <div class="part stack rollout">
        <p>
          {isFormerBroken
            ? `The version before it no longer works. ${EFFECTS.warn}`
            : EFFECTS[probationMode(terms!, probation)]}{" "}
          {isJudged && (
            <span class="muted">
              Judged for {age} and {countText(requests, "request")}. It takes at least {durationText(PROBATION.minMs)}{" "}
              and {numberText(PROBATION.requests)} requests, and at most {durationText(PROBATION.maxMs)}.
            </span>
          )}
        </p>
        <Alarms alarms={alarms} />
        <Suspicions traffic={traffic} />
        <Evidence traffic={traffic} failure={alarms.at(-1)} />
      </div>
    </Card>
  );
}

function Ended({ application }: { application: WatchedApplication }) {
  const { service, head, verdict } = application;
  const { status, version, at, failure, alarms } = verdict!;
  const { current } = head!;
  const isRejected = status === "rejected";
  const restored = isRejected && versionText({ ...current, number: current.restores! });
  return (
    <Card
      title={`Probation of ${versionText(version)}`}
      note={<Badge state="critical" text={isRejected ? "rejected" : "alarm"} />}
      tools={<ActionButton action={acceptVersion(application)} />}
    >
      <div class="part stack rollout">
        {restored && (
          <div role="status" class="notice critical">
            <strong>Rejected.</strong> {visible(`The version was undone, and ${restored} was restored`)}{" "}
            <Ago time={at} />.<p class="reason">{visible(failure?.reason ?? "")}</p>
          </div>
        )}
        <Alarms alarms={alarms} />
        <Evidence failure={failure ?? alarms.at(-1)} />
        <Retry service={service} change={{ ...version, changes: changesBetween(current, version) }} failure={failure} />
      </div>
    </Card>
  );
}

function Alarms({ alarms }: { alarms: readonly RolloutFailure[] }) {
  return (
    <>
      {alarms.map(({ reason }) => (
        <Notice key={reason} text={`Alarm: ${reason}. Roll the version back, or accept it.`} />
      ))}
    </>
  );
}
