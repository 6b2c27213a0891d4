import { signal } from "@preact/signals";
import { useEffect, useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Action, Field } from "../actions/action.ts";
import { actionCount } from "../live/use-read.ts";
import { visible } from "../model/format.ts";
import { Copyable, Message } from "./code.tsx";
import { Concealed } from "./concealed.tsx";
import { Diff } from "./editor.tsx";
import { Notice } from "./layout.tsx";

const TOAST_MS = 8_000;

/**
 * The action that awaits confirmation. It is captured at the click, so that later changes in the cluster cannot alter what the
 * user confirms.
 */
const pending = signal<Action>();
const toast = signal("");

export function ActionButton({ action, label = action.verb }: { action: Action; label?: string }) {
  const confirm = (): void => {
    pending.value = action;
  };
  return <GuardedButton {...action} label={label} onClick={confirm} />;
}

/** Opens the confirmation of an action that must first read from the cluster, or shows why that has failed. */
export function confirmWhenReady(action: Promise<Action>): void {
  action.then(
    (ready) => (pending.value = ready),
    ({ message }: Error) => (toast.value = message),
  );
}

interface GuardedProps extends Pick<Action, "disabledReason" | "isDestructive"> {
  label: string;
  onClick: () => void;
}

/**
 * A button that can be disabled with a reason. It stays focusable while disabled, so that keyboard and touch users can also see
 * the reason.
 */
export function GuardedButton({ label, disabledReason, isDestructive, onClick }: GuardedProps) {
  const open = (): void => {
    if (disabledReason) toast.value = disabledReason;
    else onClick();
  };
  return (
    <button
      type="button"
      class={isDestructive ? "destructive" : ""}
      aria-disabled={!!disabledReason}
      title={disabledReason}
      onClick={open}
    >
      {label}
    </button>
  );
}

/** Renders the confirmation dialog of the pending action, and the toast with the outcome of the last action. */
export function ActionOutlet() {
  useEffect(() => close, []);
  useEffect(() => {
    const timer = setTimeout(() => {
      toast.value = "";
    }, TOAST_MS);
    return () => clearTimeout(timer);
  }, [toast.value]);
  return (
    <>
      {pending.value && <Confirmation action={pending.value} />}
      <div role="status">
        {toast.value && (
          <p class="toast">
            <Message text={toast.value} />
          </p>
        )}
      </div>
    </>
  );
}

/** Shows the outcome of an action, and repeats all reads. */
export function reportDone(outcome: string): void {
  actionCount.value++;
  toast.value = outcome;
}

function close(): void {
  pending.value = undefined;
}

function Confirmation({ action }: { action: Action }) {
  const { fields = [] } = action;
  const dialog = useRef<HTMLDialogElement>(null);
  const [values, setValues] = useState(fields.map(({ initial = "" }) => initial));
  const [{ isRunning, error, secret }, setProgress] = useState<{ isRunning?: true; error?: string; secret?: string }>(
    {},
  );
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const run = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (isRunning) return;
    setProgress({ isRunning: true });
    try {
      const outcome = await action.run(values);
      reportDone(typeof outcome === "string" ? outcome : "");
      if (typeof outcome !== "string") return setProgress({ secret: outcome.secret });
      dialog.current?.close();
    } catch (thrown) {
      const { message } = thrown as Error;
      if (dialog.current?.open) setProgress({ error: message });
      else toast.value = message;
    }
  };
  return (
    <dialog ref={dialog} aria-labelledby="action-title" onClose={close}>
      <form class="stack" onSubmit={(event) => void run(event)}>
        <h2 id="action-title">{visible(action.title)}</h2>
        {secret ? (
          <Copyable label="Copy the token now. It is shown only once." text={secret} />
        ) : (
          <>
            <p class="muted">{visible(action.effect)}</p>
            {fields.map((field, at) => (
              <Input
                key={field.label}
                field={field}
                value={values[at]!}
                onChange={(value) => setValues(values.with(at, value))}
              />
            ))}
            {action.change && (
              <Concealed {...action.change}>
                <Diff {...action.change} />
              </Concealed>
            )}
            <Notice level="warning" text={action.warning?.(values)} />
            <Copyable label="On the command line" text={action.command(values)} />
          </>
        )}
        <Notice text={error} />
        <div class="row end">
          <button type="button" autofocus={fields.length === 0} onClick={() => dialog.current?.close()}>
            {secret || isRunning ? "Close" : "Cancel"}
          </button>
          {!secret && (
            <button type="submit" class={action.isDestructive ? "destructive" : ""} aria-disabled={!!isRunning}>
              {action.verb}
            </button>
          )}
        </div>
      </form>
    </dialog>
  );
}

function Input({ field, value, onChange }: { field: Field; value: string; onChange: (value: string) => void }) {
  const onInput = (event: Event): void => onChange((event.target as HTMLInputElement).value);
  const props = { id: useId(), value, onInput, required: !field.isOptional, spellcheck: false };
  return (
    <label for={props.id}>
      {field.label}
      {field.isMultiline ? <textarea rows={8} {...props} /> : <input {...props} />}
    </label>
  );
}
