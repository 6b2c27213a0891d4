import type { Happening } from "../model/events.ts";
import { visible } from "../model/format.ts";
import { Ago } from "./labels.tsx";

export function Timeline({ entries }: { entries: readonly Happening[] }) {
  return (
    <ol class="part timeline">
      {entries.map(({ time, tone, subject = "", href, text, detail }, at) => (
        <li key={at} class={`event ${tone}`}>
          <p>
            {href && (
              <a href={href}>
                <strong>{visible(subject)}</strong>
              </a>
            )}{" "}
            {visible(text)}
            {detail && <span class="muted"> · {visible(detail)}</span>}
          </p>
          <Ago time={time} />
        </li>
      ))}
    </ol>
  );
}
