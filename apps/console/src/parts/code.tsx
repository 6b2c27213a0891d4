import { useState } from "preact/hooks";
import { splitAtCode, visible } from "../model/format.ts";

export function Code({ text }: { text: string }) {
  return <pre tabIndex={0}>{visible(text)}</pre>;
}

/** A message of dister, with its commands as code. */
export function Message({ text }: { text: string }) {
  return <>{splitAtCode(visible(text)).map((part, at) => (at % 2 === 1 ? <code key={at}>{part}</code> : part))}</>;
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
