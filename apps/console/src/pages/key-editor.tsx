import type { Value } from "@dister/client";
import { fromBase64 } from "@dister/model/text";
import { isDisterError, LIMITS } from "@dister/types";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { save, saveCommand, saveDenial } from "../actions/keys.ts";
import { changeDraft, type Draft, discardDraft, drafts, isChanged, openDraft } from "../live/drafts.ts";
import { setQuery } from "../live/route.ts";
import { client } from "../live/session.ts";
import { formError } from "../model/form-errors.ts";
import { visible } from "../model/format.ts";
import { detectFormat, FORMATS, type Format } from "../model/formats.ts";
import { displayText, editableText, isJson } from "../model/value.ts";
import { reportDone } from "../parts/action-dialog.tsx";
import { Copyable } from "../parts/code.tsx";
import { Diff, Editor, type EditorLibrary, useEditorLibrary } from "../parts/editor.tsx";
import { Loaded, Notice } from "../parts/layout.tsx";

const FIELDS = [
  { label: "Key", names: ["key"] },
  { label: "Value", names: ["value", "body"] },
  { label: "Message", names: ["message"] },
];

/**
 * Shows the dialog of the open draft, and for each other unsaved draft, a notice from which the user can continue or discard it.
 */
export function Drafts() {
  useEffect(() => close, []);
  return [...drafts.value].map(([name, draft]) => {
    if (name === openDraft.value) return <DraftDialog key={name} name={name} draft={draft} />;
    const resume = (): void => {
      openDraft.value = name;
    };
    return (
      isChanged(draft) && (
        <div key={name} class="notice warning">
          <div class="row between">
            Your edit of {visible(name) || "a new key"} is not saved.
            <div class="row">
              <button type="button" onClick={() => discardDraft(name)}>
                Discard
              </button>
              <button type="button" onClick={resume}>
                Continue
              </button>
            </div>
          </div>
        </div>
      )
    );
  });
}

function close(): void {
  openDraft.value = undefined;
}

function DraftDialog({ name, draft }: { name: string; draft: Draft }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const library = useEditorLibrary();
  const [isReview, setReview] = useState(false);
  const step = { name, draft, setReview, onClose: () => dialog.current?.close() };
  useLayoutEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} class="large stack" aria-labelledby="draft-title" onClose={close}>
      <h2 id="draft-title">{visible(isReview ? `Save ${draft.key}?` : name ? `Edit ${name}` : "Create a key")}</h2>
      <Loaded from={library}>
        {(loaded) => (
          <>
            {/* The editor stays mounted during the review, so that it keeps its cursor and undo history. */}
            <EditStep {...step} library={loaded} isHidden={isReview} />
            {isReview && <ReviewStep {...step} library={loaded} />}
          </>
        )}
      </Loaded>
      {!library.data && (
        <div class="row end">
          <button type="button" onClick={step.onClose}>
            Close
          </button>
        </div>
      )}
    </dialog>
  );
}

interface StepProps {
  name: string;
  draft: Draft;
  library: EditorLibrary;
  setReview: (isReview: boolean) => void;
  onClose: () => void;
}

function EditStep({ name, draft, library, setReview, onClose, isHidden }: StepProps & { isHidden: boolean }) {
  const { key, text, initial, base, hasConflict } = draft;
  const form = useRef<HTMLFormElement>(null);
  const [fault, setFault] = useState<string>();
  // The editor reports its faults after a delay, which must not remove the reason why "Review" was refused.
  const [refusal, setRefusal] = useState<string>();
  const isBytes = initial instanceof Uint8Array;
  const theirs = hasConflict && base && isMergeable(draft) ? editableText(base.value) : undefined;
  const format = formatOf(draft);
  const review = (event: Event): void => {
    event.preventDefault();
    const denial = saveDenial(key);
    if (denial) return setRefusal(denial);
    try {
      if (isBytes) fromBase64(text);
      setReview(true);
    } catch {
      setRefusal("Invalid base64");
    }
  };
  const change = (changes: Partial<Draft>): void => {
    setRefusal(undefined);
    changeDraft(name, changes);
  };
  const rename = (renamed: string): void => change({ key: renamed, base: null, hasConflict: false });
  const indent = (): void => changeDraft(name, { text: displayText(text) });
  return (
    <form ref={form} class="stack" hidden={isHidden} onSubmit={review}>
      {name === "" && (
        <label>
          Key
          <input
            ref={focusAtStart}
            required
            spellcheck={false}
            autocapitalize="off"
            value={key}
            onInput={({ currentTarget }) => rename(currentTarget.value)}
          />
        </label>
      )}
      {hasConflict && <Conflict name={name} draft={draft} />}
      <div class="row between">
        <h3>{isBytes ? "Value in base64" : theirs === undefined ? "Value" : "Your value (+) and theirs (−)"}</h3>
        <div class="row" hidden={isBytes}>
          {format === "JSON" && (
            <button type="button" disabled={!isJson(text)} onClick={indent}>
              Indent
            </button>
          )}
          <select
            aria-label="Format"
            value={format}
            onChange={({ currentTarget }) => changeDraft(name, { format: currentTarget.value as Format })}
          >
            {FORMATS.map((one) => (
              <option key={one}>{one}</option>
            ))}
          </select>
        </div>
      </div>
      <Editor
        key={isBytes}
        library={library}
        text={text}
        format={format}
        label="Value"
        theirs={theirs}
        hasFocus={!isHidden && name !== ""}
        onChange={(text) => change({ text })}
        onFault={setFault}
        onSubmit={() => form.current?.requestSubmit()}
      />
      <div class="row end">
        <span class="fault" role="status">
          {visible(refusal ?? fault ?? "")}
        </span>
        <button type="button" onClick={onClose}>
          Close
        </button>
        <button type="submit">Review</button>
      </div>
    </form>
  );
}

function Conflict({ name, draft }: { name: string; draft: Draft }) {
  const { key, initial, base } = draft;
  const kept = "Nothing was written, and your edit is below.";
  if (base === null) return <Notice text={`This key was deleted meanwhile. ${kept} Saving creates the key again.`} />;
  const { author = "Another writer", version, message, value } = base;
  const cause =
    initial === undefined
      ? `The key ${key} already exists. Choose another name, or replace its value.`
      : `${author} has saved version ${version}${message ? ` (“${message}”)` : ""}.`;
  const adopt = (): void => changeDraft(name, { text: editableText(value), initial: value, hasConflict: false });
  return (
    <>
      <Notice text={`${cause} ${kept}`} />
      <h3>{initial === undefined ? "Its value" : "Their change"}</h3>
      <Diff name={key} before={initial} after={value} />
      {!isMergeable(draft) && (
        <div class="row between">
          One value is text and the other is binary, so they cannot be merged.
          <button type="button" onClick={adopt}>
            Use theirs
          </button>
        </div>
      )}
    </>
  );
}

function ReviewStep({ name, draft, library, setReview, onClose }: StepProps) {
  const { key, text, message, base, hasConflict } = draft;
  const [{ isRunning, error }, setProgress] = useState<{ isRunning?: true; error?: string }>({});
  const fault = useMemo(() => library.findFault(text, formatOf(draft)), [text]);
  const value = useMemo(() => editedValue(draft, library), [text, base]);
  const write = async (): Promise<void> => {
    try {
      await save(draft, value);
    } catch (thrown) {
      if (!isDisterError(thrown, "DISTER_ERR_CONFLICT")) throw thrown;
      const { current } = await client.kv.history(key);
      changeDraft(name, { base: current, hasConflict: true });
      return setReview(false);
    }
    onClose();
    discardDraft(name);
    reportDone(`Saved ${key}`);
    if (name === "") setQuery({ key });
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    if (isRunning) return;
    setProgress({ isRunning: true });
    write().catch((thrown: Error) => setProgress({ error: formError(thrown, FIELDS).text }));
  };
  return (
    <form class="stack" onSubmit={submit}>
      <p class="muted">
        Nothing is written if the key {base ? `has changed since version ${base.version}` : "exists"}.
      </p>
      <Diff name={key} before={base?.value} after={value} />
      <Notice text={fault?.message} />
      {fault && (
        <label class="row">
          <input type="checkbox" required /> Save it anyway
        </label>
      )}

      <MessageInput value={message} onChange={(message) => changeDraft(name, { message })} />
      <Copyable label="On the command line" text={saveCommand(draft, value)} />
      <Notice text={error} />
      <div class="row end">
        <button type="button" onClick={() => setReview(false)}>
          Back
        </button>
        <button type="submit" aria-disabled={!!isRunning}>
          {hasConflict && base ? `Replace version ${base.version}` : "Save"}
        </button>
      </div>
    </form>
  );
}

function MessageInput({ value, onChange }: { value: string; onChange: (value: string) => void }) {
  return (
    <label>
      Message (optional)
      <input
        ref={focusAtStart}
        maxLength={LIMITS.keyMessageBytesMax}
        placeholder="Reason for the change"
        value={value}
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
      />
    </label>
  );
}

/** Returns the value that saving a draft writes. */
function editedValue({ text, initial = "", base }: Draft, { withLineEnds }: EditorLibrary): Value {
  if (typeof initial !== "string") return fromBase64(text);
  return withLineEnds(text, typeof base?.value === "string" ? base.value : initial);
}

/** Returns true if the edited value and the value that it replaces are both text, or both binary. */
function isMergeable({ initial = "", base }: Draft): boolean {
  return typeof initial === typeof base?.value;
}

/**
 * Returns the format of a draft. The stored value takes precedence over the edited text, so that a typo does not change the
 * format.
 */
function formatOf({ key, text, format, initial = "" }: Draft): Format {
  if (typeof initial !== "string") return "text";
  const stored = detectFormat(key, initial);
  return format ?? (initial === "" || stored === "text" ? detectFormat(key, text) : stored);
}

function focusAtStart(input: HTMLInputElement | null): void {
  input?.focus();
}
