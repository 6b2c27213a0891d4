import { signal } from "@preact/signals";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Action } from "../actions/action.ts";
import { actionCount } from "../live/use-read.ts";
import { type FormError, formError } from "../model/form-errors.ts";
import { visible } from "../model/format.ts";
import { Copyable, Message } from "./code.tsx";
import { Concealed } from "./concealed.tsx";
import { Diff } from "./editor.tsx";
import { Fields } from "./fields.tsx";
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
      {pending.value && <Confirmation key={pending.value.title} action={pending.value} />}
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
  const { fields = [], alternative } = action;
  const dialog = useRef<HTMLDialogElement>(null);
  const [values, setValues] = useState(fields.map(({ initial = "" }) => initial));
  const [{ isRunning, error, secret }, setProgress] = useState<{
    isRunning?: true;
    error?: FormError;
    secret?: string;
  }>({});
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
      const error = formError(thrown as Error, fields);
      if (dialog.current?.open) setProgress({ error });
      else toast.value = error.text;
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
            <Fields fields={fields} values={values} error={error} onChange={setValues} />
            {action.change && (
              <Concealed {...action.change}>
                <Diff {...action.change} />
              </Concealed>
            )}
            <Notice level="warning" text={action.warning?.(values)} />
            <Copyable label="On the command line" text={action.command(values)} />
          </>
        )}
        <div class="row end">
          <Notice text={error?.text} />
          {alternative && (
            <button type="button" onClick={() => (pending.value = alternative.action(values))}>
              {alternative.label}
            </button>
          )}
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
