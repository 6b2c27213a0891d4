import { type HistoryEntry, historyOf, versionText } from "@dister/deploy/internal/browser";
import { changeDenial, rollBackService } from "../actions/rollouts.ts";
import { changesText, followingText, type WatchedApplication } from "../model/applications.ts";
import { visible } from "../model/format.ts";
import { failureText, rolloutTitle } from "../model/rollouts.ts";
import { confirmWhenReady, GuardedButton } from "../parts/action-dialog.tsx";
import { Ago, Badge } from "../parts/labels.tsx";
import { Card } from "../parts/layout.tsx";
import { Status } from "./rollout.tsx";

const VERSION_TONES = { current: "passing", replaced: "unknown", "rolled back": "warning" };

/**
 * Shows who changed what in an application, and with what result, like `dister history`. It names the changed variables and
 * settings, but shows no values.
 */
export function ServiceHistory({ application }: { application: WatchedApplication }) {
  const { service } = application;
  const entries = historyOf(application);
  if (entries.length === 0) return null;
  const row = (entry: HistoryEntry) => (
    <li key={entry.number ?? entry.at} class="part">
      <div>
        <Result entry={entry} />
      </div>
      <Summary entry={entry} following={entry.status === "current" ? followingText(application) : undefined} />
      {entry.status !== "current" && entry.number !== undefined && (
        <GuardedButton
          label="Roll back"
          disabledReason={changeDenial(service)}
          onClick={() => confirmWhenReady(rollBackService(service, entry))}
        />
      )}
    </li>
  );
  return (
    <Card title="History">
      <ol class="history" aria-label="History" tabIndex={0}>
        {entries.map(row)}
      </ol>
    </Card>
  );
}

function Result({ entry: { status, failure } }: { entry: HistoryEntry }) {
  const isVersion = status === "current" || status === "replaced" || status === "rolled back";
  return isVersion ? <Badge state={VERSION_TONES[status]} text={status} /> : <Status of={{ status, failure }} />;
}

function Summary({ entry, following }: { entry: HistoryEntry; following: string | undefined }) {
  const { number, kind, release, restores, message, changes, author, token, at, failure, isPurged } = entry;
  const details = [
    kind === "rollback" && `rollback to #${restores}`,
    (kind === "restart" || kind === "reconcile") && number !== undefined && kind,
    changesText(changes),
    isPurged && "variables erased",
    token ? `by ${author} (${token})` : `by ${author}`,
  ];
  return (
    <div>
      <strong>{visible(number === undefined ? rolloutTitle(entry) : versionText({ number, release }))}</strong>{" "}
      {message && <q>{visible(message)}</q>}
      <p class="muted">
        {visible(details.filter(Boolean).join(" · "))}, <Ago time={at} />
      </p>
      {following && <p>{visible(following)}</p>}
      {failure && <p>{visible(failureText(failure))}</p>}
    </div>
  );
}
