import { client, denied, prefixes } from "../live/session.ts";
import { REFRESH_MS, useRead } from "../live/use-read.ts";
import { useChanges } from "../live/use-watches.ts";
import { durationText, visible } from "../model/format.ts";
import { Tags } from "../parts/labels.tsx";
import { Card, Loaded, Page } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";

/** A watch follows one lock. The timer finds new locks, and refreshes those beyond this number. */
const WATCHES_MAX = 20;

/** Keys that are shown for a lease. */
const KEYS_MAX = 5;

export function LocksPage() {
  const list = async () => (await Promise.all(prefixes("kv:read").map((prefix) => client.locks({ prefix })))).flat();
  const locks = useRead(list, [], REFRESH_MS);
  const leases = useRead(() => (denied("observe") ? undefined : client.leases()), [], REFRESH_MS);
  const all = locks.data ?? [];
  useChanges(
    all.slice(0, WATCHES_MAX).map(({ name }) => ({ lock: name })),
    locks.refresh,
  );
  return (
    <Page title="Locks and leases" note="A lease that is not renewed ends with its locks, keys, and instances.">
      <Card title="Locks" note={locks.data?.length}>
        <Loaded from={locks} denial={denied("kv:read")}>
          {(rows) => (
            <Table
              label="Locks"
              rows={rows}
              empty="No lock is in use."
              columns={[
                ["Name", ({ name }) => <strong>{visible(name)}</strong>],
                ["Holder", ({ holder }) => (holder ? visible(holder.value) || `lease ${holder.lease}` : "none")],
                ["Fencing token", ({ holder }) => <code>{holder?.token}</code>, "optional"],
                ["Waiting", ({ waiting }) => waiting, "number"],
              ]}
            />
          )}
        </Loaded>
      </Card>
      <Card title="Leases" note={leases.data?.length}>
        <Loaded from={leases} denial={denied("observe")}>
          {(rows) => (
            <Table
              label="Leases"
              rows={rows}
              empty="No leases."
              columns={[
                ["Id", ({ id }) => <code>{id}</code>],
                ["Owner", ({ owner = "" }) => visible(owner)],
                [
                  "Locks",
                  ({ id }) => <Tags tags={all.filter(({ holder }) => holder?.lease === id).map(({ name }) => name)} />,
                  "optional",
                ],
                ["Keys", ({ keys, keyCount }) => <Tags tags={keyTags(keys, keyCount)} />, "optional"],
                ["Time left", ({ left }) => (left === null ? "" : durationText(left)), "number"],
                ["TTL", ({ ttl }) => (ttl === 0 ? "none" : durationText(ttl)), "number"],
              ]}
            />
          )}
        </Loaded>
      </Card>
    </Page>
  );
}

function keyTags(keys: readonly string[], keyCount: number): string[] {
  const shown = keys.slice(0, KEYS_MAX);
  return shown.length === keyCount ? shown : [...shown, `+${keyCount - shown.length}`];
}
