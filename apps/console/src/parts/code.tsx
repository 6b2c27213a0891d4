import { useState } from "preact/hooks";
import { visible } from "../model/format.ts";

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
