import type { LockView } from "@dister/client";
import { groupsOf } from "@dister/model/collections";
import { durationText } from "@dister/model/text";
import { holderName, releaseLock } from "../actions/locks.ts";
import { route } from "../live/route.ts";
import { client, denied, prefixes, wholeNames } from "../live/session.ts";
import { REFRESH_MS, useRead } from "../live/use-read.ts";
import { useChanges } from "../live/use-watches.ts";
import { visible } from "../model/format.ts";
import { ActionButton } from "../parts/action-dialog.tsx";
import { Search } from "../parts/filters.tsx";
import { Tags } from "../parts/labels.tsx";
import { Card, Loaded, Page } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";

/** The maximum number of keys that are shown for a lease. */
const KEYS_MAX = 5;

/** Returns one lock, or nothing if it is not in use. Listing would need the right for all names that begin with this one. */
async function lockNamed(lock: string): Promise<LockView[]> {
  for await (const { entries } of client.watchState({ lock }))
    return [...entries.values()].flatMap((event) => event.lock ?? []);
  return [];
}

export function LocksPage() {
  const list = async () => {
    const below = prefixes("kv:read").map((prefix) => client.locks({ prefix }));
    return (await Promise.all([...wholeNames("kv:read").map(lockNamed), ...below])).flat();
  };
  const locks = useRead(list, []);
  // Poll the leases, because a renewal changes the remaining time without causing an event.
  const leases = useRead(() => (denied("observe") ? undefined : client.leases()), [], REFRESH_MS);
  const search = route.value.query["search"]?.toLowerCase() ?? "";
  const matches = (...texts: readonly unknown[]) => texts.join(" ").toLowerCase().includes(search);
  const held = groupsOf(locks.data ?? [], ({ holder }) => [holder?.lease]);
  const locksOf = (lease: number) => (held.get(lease) ?? []).map(({ name }) => name);
  useChanges(
    [...wholeNames("kv:read").map((lock) => ({ lock })), ...prefixes("kv:read").map((locks) => ({ locks }))],
    locks.refresh,
  );
  return (
    <Page title="Locks and leases" note="A lease that is not renewed ends with its locks, keys, and instances.">
      <div class="row">
        <Search label="Search by name, holder, or owner" />
      </div>
      <Card title="Locks" note={locks.data?.length}>
        <Loaded from={locks} denial={denied("kv:read")}>
          {(rows) => (
            <Table
              label="Locks"
              rows={rows.filter(({ name, holder }) => matches(name, holder?.value))}
              idOf={({ name }) => name}
              empty={search ? "No lock matches." : "No lock is in use."}
              columns={[
                ["Name", ({ name }) => <strong title={visible(name)}>{visible(name)}</strong>],
                ["Holder", ({ holder }) => (holder ? visible(holderName(holder)) : "none, blocked for a while")],
                ["Fencing token", ({ holder }) => <code>{holder?.token}</code>, "optional"],
                ["Waiting", ({ waiting }) => waiting, "number optional"],
                [
                  "Actions",
                  ({ name, holder }) => holder && <ActionButton action={releaseLock(name, holder)} />,
                  "actions",
                ],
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
              rows={rows.filter(({ id, owner, keys }) => matches(id, owner, ...locksOf(id), ...keys))}
              empty={search ? "No lease matches." : "No leases."}
              columns={[
                ["Id", ({ id }) => <code>{id}</code>],
                ["Owner", ({ owner = "" }) => visible(owner)],
                ["Locks", ({ id }) => <Tags tags={locksOf(id)} />, "optional"],
                ["Keys", ({ keys, keyCount }) => <Tags tags={keyTags(keys, keyCount)} />, "optional"],
                ["Time left", ({ leftMs }) => (leftMs === null ? "" : durationText(leftMs)), "number"],
                ["TTL", ({ ttlMs }) => (ttlMs === 0 ? "none" : durationText(ttlMs)), "number"],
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
