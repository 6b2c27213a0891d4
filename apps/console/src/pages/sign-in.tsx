import { useEffect, useRef } from "preact/hooks";
import { caller, isFromCommand, signIn, signOut, tokenPrompt } from "../live/session.ts";
import { Notice } from "../parts/layout.tsx";

export function SignInPage() {
  if (!isFromCommand) return <TokenForm />;
  return (
    <main class="centered">
      <div class="stack">
        <h1>This session has ended</h1>
        <p class="muted">
          Close this tab, and run <code>dister console</code> again with a valid token.
        </p>
      </div>
    </main>
  );
}

function TokenForm() {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => input.current?.focus(), []);
  const submit = (event: Event): void => {
    event.preventDefault();
    void signIn(input.current!.value.trim());
  };
  return (
    <main class="centered">
      <form class="stack" onSubmit={submit}>
        <img src="icon.svg" alt="" width="36" height="36" />
        <h1>Sign in to dister</h1>
        <p class="muted">Your token remains in this tab until you close it or sign out.</p>
        <Notice level="warning" text={!isSecureContext && "This connection is not encrypted."} />
        <label>
          Token
          <input ref={input} type="password" placeholder="dister_…" autocomplete="off" required />
        </label>
        <Notice text={tokenPrompt.value} />
        <button type="submit">Sign in</button>
        {caller.value?.id === null && (
          <button type="button" onClick={signOut}>
            Cancel
          </button>
        )}
      </form>
    </main>
  );
}
