import { useState } from "preact/hooks";
import type { DiffLine } from "../model/diff.ts";
import { countText, visible } from "../model/format.ts";

const DIFF_LINES_MAX = 300;
const SIGN_CLASSES = { "+": "passing", "-": "critical", " ": "" };

export function Code({ text }: { text: string }) {
  return <pre tabIndex={0}>{visible(text)}</pre>;
}

export function Copyable({ label, text }: { label: string; text: string }) {
  const [copied, setCopied] = useState<string>();
  const copy = (): void => void navigator.clipboard.writeText(text).then(() => setCopied(text));
  return (
    <div class="copyable">
      <div class="row between">
        <span class="muted">{label}</span>
        {isSecureContext && (
          <button type="button" onClick={copy}>
            {copied === text ? "Copied" : "Copy"}
          </button>
        )}
      </div>
      <Code text={text} />
    </div>
  );
}

export function Diff({ lines }: { lines: readonly DiffLine[] }) {
  if (lines.every(({ sign }) => sign === " ")) return <p class="muted">No visible difference.</p>;
  return (
    <pre class="diff" tabIndex={0}>
      {lines.slice(0, DIFF_LINES_MAX).map(({ sign, text }, at) => (
        <span key={at} class={SIGN_CLASSES[sign]}>{`${sign} ${visible(text)}`}</span>
      ))}
      {lines.length > DIFF_LINES_MAX && <span>{countText(lines.length - DIFF_LINES_MAX, "more line")}</span>}
    </pre>
  );
}
