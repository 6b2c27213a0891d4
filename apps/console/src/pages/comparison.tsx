import { latencyText, type Rollout, type RunningInstance, sumComparisons, type Tally } from "@dister/deploy/browser";
import { numberText } from "../model/format.ts";

const FIGURES: Readonly<Record<string, (tally: Tally) => string>> = {
  Requests: ({ requests }) => numberText(requests),
  Failed: ({ failures, requests }) => shareText(failures, requests),
  "Status 4xx": ({ clientErrors, requests }) => shareText(clientErrors, requests),
  "Median latency": (tally) => latencyText(tally, 0.5),
  "95th percentile": (tally) => latencyText(tally, 0.95),
};

/** A table that compares the requests of the canaries with those of the old version. The counts are live while the rollout runs. */
export function Comparison({ rollout, instances }: { rollout: Rollout; instances: readonly RunningInstance[] }) {
  const { runId, status, stages, comparison: recorded } = rollout;
  const hasBegun = stages.some((stage) => stage.step === "compare" && stage.instances);
  if (!hasBegun) return null;
  const trials = status === "running" ? instances.map(({ report }) => report?.trial) : [];
  const live = sumComparisons(trials.flatMap((trial) => (trial?.id === runId && trial.comparison) || []));
  // Prefer the counts in the rollout's record if they are at least as high. They include instances whose reports have ended.
  const { canary, old, repeated } = recorded && recorded.old.requests >= live.old.requests ? recorded : live;
  const isWorse = canary.failures * old.requests > old.failures * canary.requests;
  return (
    <table class="comparison" aria-label="Canary and old version">
      {repeated > 0 && <caption>Failed requests that were repeated at the old version: {numberText(repeated)}</caption>}
      <thead>
        <tr>
          <td />
          <th scope="col">Canary</th>
          <th scope="col">Old version</th>
        </tr>
      </thead>
      <tbody>
        {Object.entries(FIGURES).map(([name, textOf]) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            <td class={name === "Failed" && isWorse ? "critical" : ""}>{textOf(canary)}</td>
            <td>{textOf(old)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function shareText(count: number, total: number): string {
  return count === 0 ? "0" : `${numberText(count)} (${Number(((100 * count) / total).toPrecision(3))}%)`;
}
