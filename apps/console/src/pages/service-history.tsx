import type { HistoryEntry, Service } from "@dister/client";
import { configReports, environmentKey, isRolloutKey, type Rollout, rolloutHistoryKey } from "@dister/model";
import { useEffect } from "preact/hooks";
import { rollBackService } from "../actions/rollouts.ts";
import { client, denied } from "../live/session.ts";
import { useRead } from "../live/use-read.ts";
import { useChanges } from "../live/use-watches.ts";
import { hrefOf } from "../model/address.ts";
import { visible } from "../model/format.ts";
import { changesText, followingText, progressText, rolloutTitle } from "../model/rollouts.ts";
import { confirmWhenReady, GuardedButton } from "../parts/action-dialog.tsx";
import { Ago, Badge, Tags } from "../parts/labels.tsx";
import { Card, Loaded } from "../parts/layout.tsx";
import { Status } from "./rollout.tsx";

interface HistoryProps {
  service: Service;
  /** All services, because other services can follow the same key. */
  services: readonly Service[];
  latest: Rollout | undefined;
}

/**
 * Shows who changed what in a service, and with what result, like `dister history`. It names the changed variables, but shows no
 * values except the release.
 */
export function ServiceHistory({ service, services, latest }: HistoryProps) {
  const { name } = service;
  const key = environmentOf(service);
  const isReadable = !denied("kv:read", key) && !denied("kv:read", rolloutHistoryKey(name));
  const history = useRead(() => (isReadable ? client.rollouts.history(name, { key }) : undefined), [name, key]);
  useChanges(isReadable ? [{ key }] : [], history.refresh);
  useEffect(history.refresh, [latest?.id, latest?.status]);
  if (!history.data?.length && !(history.error && latest)) return null;
  const current = history.data?.find(({ version, status }) => version !== undefined || status === "deleted");
  const following =
    current?.version === undefined
      ? undefined
      : followingText({ service: name, key, version: current.version }, services);
  const rollBack = ({ version }: HistoryEntry): void =>
    confirmWhenReady(client.rollouts.planRollback(name, { key, version }).then(rollBackService));
  const row = (entry: HistoryEntry) => (
    <li key={entry.index} class="part">
      <div>{entry.rollout ? <Status rollout={entry.rollout} /> : <Badge state="unknown" text={entry.status} />}</div>
      <Summary entry={entry} following={entry === current ? following : undefined} />
      {entry === current && <Tags tags={["current"]} />}
      {entry !== current && entry.version !== undefined && (
        <GuardedButton label="Roll back" disabledReason={denied("kv:write", key)} onClick={() => rollBack(entry)} />
      )}
    </li>
  );
  return (
    <Card title="History" tools={current && <a href={hrefOf("keys", { key })}>Open {visible(key)} →</a>}>
      <Loaded from={history}>
        {(entries) => (
          <ol class="history" aria-label="History" tabIndex={0}>
            {entries.map(row)}
          </ol>
        )}
      </Loaded>
    </Card>
  );
}

function Summary({ entry, following }: { entry: HistoryEntry; following: string | undefined }) {
  const { version, release, message, changes, author, at, rollout } = entry;
  const subject = version === undefined ? rollout && rolloutTitle(rollout) : `Version ${version}`;
  const line = (...parts: (string | undefined)[]): string => visible(parts.filter(Boolean).join(" · "));
  return (
    <div>
      <strong>{line(subject, release && `release ${release}`)}</strong> {message && <q>{visible(message)}</q>}
      <p class="muted">
        {line(changesText(changes), author && `by ${author}`)}
        {at && author && ","} <Ago time={at} />
      </p>
      {following && <p>{visible(following)}</p>}
      {rollout?.failure && <p>{visible(progressText(rollout))}</p>}
    </div>
  );
}

/**
 * Returns the key of a service's environment: `SERVICE/env`, unless `dister run` reads only other keys. In that case it returns
 * the last key, which overrides the others.
 */
function environmentOf({ name, instances }: Service): string {
  const reports = instances.flatMap(({ meta }) => configReports(meta));
  const keys = reports.map(({ key }) => key).filter((key) => !isRolloutKey(key));
  return keys.length === 0 || keys.includes(environmentKey(name)) ? environmentKey(name) : keys.at(-1)!;
}
