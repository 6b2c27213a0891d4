import type { NodeView } from "@dister/client";
import { durationText } from "@dister/model/text";
import { signal } from "@preact/signals";
import { visible } from "../model/format.ts";

const TAGS_MAX = 50;

export const nowMs = signal(Date.now());
setInterval(() => {
  nowMs.value = Date.now();
}, 1_000);

export function Badge({ state, text = state }: { state: string; text?: string }) {
  return <span class={`badge ${state}`}>{text}</span>;
}

export function MemberState({ status, mark }: NodeView) {
  const problem = status === "dead" ? status : mark;
  return <Badge state={problem ? "critical" : "passing"} text={problem ?? "alive"} />;
}

export function Tags({ tags = [] }: { tags: readonly string[] | undefined }) {
  const shown = tags.slice(0, TAGS_MAX).map(visible);
  return (
    <span title={shown.join(", ")}>
      {shown.map((tag) => (
        <span key={tag} class="tag">
          {tag}
        </span>
      ))}
      {tags.length > TAGS_MAX && "…"}
    </span>
  );
}

/** The age of data that is neither watched nor read every few seconds, and that the badge "Live" therefore does not cover. */
export function ReadAgo({ time }: { time: string | undefined }) {
  if (time === undefined) return null;
  return (
    <small class="muted">
      read <Ago time={time} />
    </small>
  );
}

export function Ago({ time }: { time: string | undefined }) {
  if (time === undefined) return null;
  // The text is updated while the page is open, so fractions of a second would only flicker.
  const seconds = Math.max(1, Math.floor((nowMs.value - Date.parse(time)) / 1_000));
  return (
    <time class="muted" dateTime={time} title={new Date(time).toLocaleString()}>
      {durationText(seconds * 1_000)} ago
    </time>
  );
}
