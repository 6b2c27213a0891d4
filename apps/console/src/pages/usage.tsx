import { bytesText, numberText } from "@dister/model/text";
import {
  type AccountUse,
  type NodeResource,
  type OwnerUsage,
  QUOTA_WARNING_PART,
  RESOURCE_NAMES,
  type Resource,
} from "@dister/types/internal";
import { client, denied } from "../live/session.ts";
import type { Cluster } from "../live/use-cluster.ts";
import { REFRESH_MS, useRead } from "../live/use-read.ts";
import { visible } from "../model/format.ts";
import { Badge } from "../parts/labels.tsx";
import { Card, Loaded, Page } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";

const TITLES: Readonly<Record<Resource | NodeResource, string>> = {
  bytes: "Data",
  leases: "Leases",
  claims: "Lock claims",
  requestBytes: "Request ids",
  versions: "Versions",
  versionBytes: "Version data",
  probes: "Checks per minute",
  connections: "Connections",
  lastingConnections: "Lasting connections",
  waitBytes: "Waits and watches",
  callBytes: "Calls",
  renewalBytes: "Renewals",
  queueBytes: "Queued changes",
  replyBytes: "Replies",
};

/** Each machine is an owner, and the page reads the list every few seconds. */
const OWNERS_MAX = 100;

type Use = Omit<AccountUse, "resource"> & { readonly resource: Resource | NodeResource };

export function UsagePage({ status }: Cluster) {
  // Without the right `observe`, show only the caller's own usage, which every caller can read.
  const owners = useRead(
    async () => (denied("observe") ? [(await client.tokens.self()).usage] : client.owners.list({ limit: OWNERS_MAX })),
    [],
    REFRESH_MS,
  );
  const count = owners.data?.length;
  return (
    <Page title="Usage" note="A program that reaches its limit is refused; other programs are not affected.">
      <Card title="Quotas" note={count === OWNERS_MAX ? `the ${count} fullest; dister owner ls lists all` : count}>
        <Loaded from={owners}>{(rows) => <UseTable subject="Owner" uses={rows.flatMap(usesOf)} />}</Loaded>
      </Card>
      <Card title="Callers of this node">
        <Loaded from={status} denial={denied("observe")}>
          {({ callers }) => <UseTable subject="Caller" uses={callers} />}
        </Loaded>
      </Card>
    </Page>
  );
}

function usesOf({ owner, used, quota }: OwnerUsage): Use[] {
  return RESOURCE_NAMES.map((resource) => ({
    caller: owner ?? "(none)",
    resource,
    used: used[resource],
    allowed: quota[resource],
  }));
}

function UseTable({ subject, uses }: { subject: string; uses: readonly Use[] }) {
  return (
    <Table
      label={`${subject}s`}
      rows={uses.filter(({ used }) => used > 0)}
      empty="Nothing is in use."
      columns={[
        [subject, ({ caller }) => <strong>{visible(caller)}</strong>],
        ["Resource", ({ resource }) => TITLES[resource]],
        ["Full", ({ used, allowed }) => <Fullness part={used / Math.max(1, allowed)} />, "narrow"],
        ["Use", (use) => <Amount {...use} />],
      ]}
    />
  );
}

function Fullness({ part }: { part: number }) {
  return <Badge state={part < QUOTA_WARNING_PART ? "passing" : "warning"} text={`${Math.floor(100 * part)} %`} />;
}

function Amount({ resource, used, allowed }: Use) {
  const text = /bytes$/i.test(resource) ? bytesText : numberText;
  return (
    <>
      {text(used)} {allowed < Number.MAX_SAFE_INTEGER && <small class="muted">/ {text(allowed)}</small>}
    </>
  );
}
