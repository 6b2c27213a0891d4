import { fullness, type NodeResource, type OwnerUsage, RESOURCE_NAMES, type Resource } from "@dister/types";
import { client, denied } from "../live/session.ts";
import type { Cluster } from "../live/use-cluster.ts";
import { REFRESH_MS, useRead } from "../live/use-read.ts";
import { bytesText, numberText, visible } from "../model/format.ts";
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

/** Part of a limit from which its use is marked. */
const WARNING_PART = 0.8;

export function UsagePage({ status }: Cluster) {
  // Every caller can read its own use.
  const owners = useRead(
    async () => (denied("observe") ? [(await client.tokens.self()).usage] : client.owners.list()),
    [],
    REFRESH_MS,
  );
  const amounts = RESOURCE_NAMES.map((resource) => {
    const cell = ({ used, share }: OwnerUsage) => (
      <Amount resource={resource} used={used[resource]} allowed={share[resource]} />
    );
    return [TITLES[resource], cell, "number"] as const;
  });
  return (
    <Page title="Usage" note="A program at its limit is refused, and the others continue.">
      <Card title="Shares of the state" note={owners.data?.length}>
        <Loaded from={owners}>
          {(rows) => (
            <Table
              label="Owners"
              rows={rows}
              empty="The state is empty."
              isWide
              columns={[
                [
                  "Owner",
                  ({ owner }) => (owner === null ? <span class="muted">none</span> : <strong>{visible(owner)}</strong>),
                ],
                ["Full", (usage) => <Fullness part={fullness(usage)} />, "narrow"],
                ...amounts,
              ]}
            />
          )}
        </Loaded>
      </Card>
      <Card title="Callers of this node">
        <Loaded from={status} denial={denied("observe")}>
          {({ callers }) => (
            <Table
              label="Callers"
              rows={callers.filter(({ used }) => used > 0)}
              empty="Nothing is in use."
              columns={[
                ["Resource", ({ resource }) => TITLES[resource]],
                ["Caller", ({ caller }) => <strong>{visible(caller)}</strong>],
                ["Full", ({ used, allowed }) => <Fullness part={used / allowed} />, "narrow"],
                ["Use", (use) => <Amount {...use} />, "number"],
              ]}
            />
          )}
        </Loaded>
      </Card>
    </Page>
  );
}

function Fullness({ part }: { part: number }) {
  return <Badge state={part < WARNING_PART ? "passing" : "warning"} text={`${Math.floor(100 * part)} %`} />;
}

function Amount({ resource, used, allowed }: { resource: string; used: number; allowed: number }) {
  const text = /bytes$/i.test(resource) ? bytesText : numberText;
  return (
    <>
      {text(used)} {allowed < Number.MAX_SAFE_INTEGER && <small class="muted">/ {text(allowed)}</small>}
    </>
  );
}
