import { isDisterError } from "@dister/types";
import { render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { caller, health, refreshSession, tokenPrompt, watchErrorCount } from "./live/session.ts";
import { RARE_REFRESH_MS, REFRESH_MS, useRead } from "./live/use-read.ts";
import { SignInPage } from "./pages/sign-in.tsx";
import { Notice } from "./parts/layout.tsx";
import { Shell } from "./shell.tsx";

function App() {
  return tokenPrompt.value === undefined ? <Session /> : <SignInPage />;
}

function Session() {
  const [isWell, setIsWell] = useState(false);
  const { error, refresh } = useRead(refreshSession, [], isWell ? RARE_REFRESH_MS : REFRESH_MS);
  useEffect(() => setIsWell(error === undefined && health.value?.ready === true));
  // Refresh the session after a failed watch, but not during a known outage, in which all watches fail again and again.
  useEffect(() => void (isWell && refresh()), [watchErrorCount.value]);
  // The `key` remounts the shell when the caller or its rules change, which discards all data and restarts all reads and watches.
  if (caller.value) return <Shell key={JSON.stringify(caller.value)} isOffline={error !== undefined} />;
  return (
    <main class="centered stack">
      <h1>Connecting…</h1>
      <Notice text={error?.message} />
      {isDisterError(error, "DISTER_ERR_FORBIDDEN") && error.details["needsTls"] === true && (
        <p>
          To open the console from your own computer, run <code>dister console --ssh root@{location.hostname}</code>{" "}
          there.
        </p>
      )}
    </main>
  );
}

addEventListener("keydown", (event) => {
  if (event.key !== "/" || (event.target as Element).closest("input, textarea, select, dialog")) return;
  event.preventDefault();
  document.querySelector<HTMLElement>("input[type=search]")?.focus();
});

render(<App />, document.getElementById("app")!);
