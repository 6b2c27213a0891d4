// What the proxies have counted for a version, and what a person can do about a verdict. All texts come from other machines.

import {
  type Changes,
  expectAdvice,
  proportionText,
  type RolloutFailure,
  type RouteSummary,
  recordedCommand,
  type Summary,
  type Totals,
  type Version,
  withoutRepeats,
} from "@dister/deploy/internal/browser";
import { numberText } from "@dister/model/text";
import { errorsText, visible } from "../model/format.ts";
import { Code, Copyable } from "../parts/code.tsx";
import { Badge } from "../parts/labels.tsx";
import { Notice } from "../parts/layout.tsx";

/** At most this many anomalies get a notice. */
const ANOMALIES_SHOWN = 3;
const ROUTE_STATES: Readonly<Record<RouteSummary["state"], { state: string; text: string }>> = {
  works: { state: "passing", text: "works" },
  unseen: { state: "unknown", text: "still to come" },
  broken: { state: "warning", text: "broken before too" },
  worse: { state: "critical", text: "worse" },
};

export function Anomalies({ traffic }: { traffic: Summary | undefined }) {
  return (
    <>
      {traffic?.anomalies.slice(0, ANOMALIES_SHOWN).map((text) => (
        <Notice
          key={text}
          level="warning"
          text={`Suspected: ${text}. Further visitors will show whether that holds.`}
        />
      ))}
    </>
  );
}

/** The requests of both versions, the routes, and the last output of a failure. */
export function Evidence({ traffic, failure }: { traffic?: Summary | undefined; failure: RolloutFailure | undefined }) {
  return (
    <div class="evidence">
      {traffic && <Comparison traffic={traffic} />}
      {!!traffic?.routes.length && <Routes routes={traffic.routes} />}
      {!!failure?.output?.length && (
        <figure>
          <figcaption>Last output of the new version</figcaption>
          <Code text={withoutRepeats(failure.output).join("\n")} />
        </figure>
      )}
    </div>
  );
}

interface RetryProps {
  service: string;
  change: Pick<Version, "kind" | "release"> & { changes: Changes };
  failure: RolloutFailure | undefined;
}

/** Says how to deploy a version whose route changes on purpose. */
export function Retry({ service, change, failure }: RetryProps) {
  const advice = failure && expectAdvice(failure, { command: recordedCommand(service, change, change.changes) });
  if (advice === undefined) return null;
  return <Copyable label={`${advice.sentence} this. The last resort is --force.`} text={advice.typed} />;
}

function Comparison({ traffic: { new: fresh, old, repeated } }: { traffic: Summary }) {
  const isWorse = fresh.errors * old.requests > old.errors * fresh.requests;
  const row = (name: string, totals: Totals, tone = "") => (
    <tr>
      <th scope="row">{name}</th>
      <td>{numberText(totals.requests)}</td>
      <td class={tone}>{errorsText(totals)}</td>
    </tr>
  );
  return (
    <table class="comparison" aria-label="New and old version">
      {repeated > 0 && <caption>Failed requests that were repeated at the old version: {numberText(repeated)}</caption>}
      <thead>
        <tr>
          <th scope="col">Version</th>
          <th scope="col">Requests</th>
          <th scope="col">Errors</th>
        </tr>
      </thead>
      <tbody>
        {row("New", fresh, isWorse ? "critical" : "")}
        {row("Old", old)}
      </tbody>
    </table>
  );
}

function Routes({ routes }: { routes: readonly RouteSummary[] }) {
  const cellText = (part: RouteSummary["baseline"]) => (part.callers === 0 ? "–" : proportionText(part));
  return (
    <section class="routes" aria-label="Routes" tabIndex={0}>
      <table class="comparison">
        <thead>
          <tr>
            <th scope="col">Route</th>
            <th scope="col">State</th>
            <th scope="col">Harmed visitors</th>
            <th scope="col">Before</th>
          </tr>
        </thead>
        <tbody>
          {routes.map(({ route, state, recent, baseline }) => (
            <tr key={route}>
              <th scope="row" title={visible(route)}>
                {visible(route)}
              </th>
              <td>
                <Badge {...ROUTE_STATES[state]} />
              </td>
              <td class={state === "worse" ? "critical" : ""}>{cellText(recent)}</td>
              <td>{cellText(baseline)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
