import { isDisterError } from "@dister/types";
import { render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { caller, health, refreshHealth, refreshSession, tokenPrompt, watchErrorCount } from "./live/session.ts";
import { RARE_REFRESH_MS, REFRESH_MS, useRead } from "./live/use-read.ts";
import { SignInPage } from "./pages/sign-in.tsx";
import { Notice } from "./parts/layout.tsx";
import { Shell } from "./shell.tsx";

/** No watch reports a change of the leader, so the page asks this often. The node answers from its memory. */
const HEALTH_REFRESH_MS = 1_000;

function App() {
  return tokenPrompt.value === undefined ? <Session /> : <SignInPage />;
}

/** Reads the health of the node. It is a component of its own, so that a read does not render the whole page again. */
function HealthPoll({ onFailure }: { onFailure: () => void }) {
  const { error } = useRead(refreshHealth, [], HEALTH_REFRESH_MS);
  useEffect(() => void (error && onFailure()), [error]);
  return null;
}

function Session() {
  const [isWell, setIsWell] = useState(false);
  const { error, refresh } = useRead(refreshSession, [], isWell ? RARE_REFRESH_MS : REFRESH_MS);
  useEffect(() => setIsWell(error === undefined && health.value?.ready === true));
  // Refresh the session after a failed watch, but not during a known outage, in which all watches fail again and again.
  useEffect(() => void (isWell && refresh()), [watchErrorCount.value]);
  // The `key` remounts the shell when the caller or its rules change, which discards all data and restarts all reads and watches.
  if (caller.value)
    return (
      <>
        <Shell key={JSON.stringify(caller.value)} isOffline={error !== undefined} />
        <HealthPoll onFailure={refresh} />
      </>
    );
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
