import { durationText, numberText } from "../model/format.ts";
import type { Figure, Sample } from "../model/samples.ts";

/** The line is interrupted if there was no sample for this long. */
const GAP_MS = 10_000;

interface ChartProps {
  title: string;
  samples: readonly Sample[];
  figure: Figure;
  tone?: "passing" | "critical";
  format?: (value: number) => string;
}

/** The current value of a figure above its course, on a scale from zero. */
export function Chart({ title, samples, figure, tone, format = numberText }: ChartProps) {
  const points = samples.flatMap(({ wallMs, [figure]: value }) => (value === undefined ? [] : { wallMs, value }));
  const [first, last] = [points[0], points.at(-1)];
  if (first === undefined || last === undefined) return null;
  const spanMs = last.wallMs - first.wallMs;
  const peak = Math.max(...points.map(({ value }) => value));
  const xy = points.map(({ wallMs, value }) => [
    (100 * (wallMs - first.wallMs)) / (spanMs || 1),
    38 - (32 * value) / (peak || 1),
  ]);
  const steps = xy.flatMap((to, at) =>
    at > 0 && points[at]!.wallMs - points[at - 1]!.wallMs < GAP_MS ? { from: xy[at - 1]!, to } : [],
  );
  return (
    <figure class={`card chart ${(peak > 0 && tone) || ""}`}>
      <figcaption>
        <span class="muted">{title}</span>
        <strong>{format(last.value)}</strong>
        <small class="muted">
          last {durationText(spanMs)} · max {format(peak)}
        </small>
      </figcaption>
      <svg viewBox="0 0 100 40" preserveAspectRatio="none" aria-hidden="true">
        <path class="area" d={steps.map(({ from, to }) => `M${from.join()}L${to.join()}V40H${from[0]}z`).join("")} />
        <path class="line" d={steps.map(({ from, to }) => `M${from.join()}L${to.join()}`).join("")} />
      </svg>
    </figure>
  );
}
