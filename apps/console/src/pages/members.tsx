import type { NodeView } from "@dister/client";
import { durationText, numberText, quorumText } from "@dister/model/text";
import { writtenAddress } from "@dister/types/internal/addresses";
import { removeMember, saveBackup, transferLeadership } from "../actions/members.ts";
import { denied, health } from "../live/session.ts";
import type { Cluster } from "../live/use-cluster.ts";
import { visible } from "../model/format.ts";
import { type Leadership, roleOf } from "../model/status.ts";
import { ActionButton } from "../parts/action-dialog.tsx";
import { Ago, Badge, MemberState, Tags } from "../parts/labels.tsx";
import { Card, Facts, Loaded, Page } from "../parts/layout.tsx";
import { ClientNodes, Machines } from "./machines.tsx";

export function MembersPage({ status }: Cluster) {
  const note = status.data?.quorum ? quorumText(status.data.quorum) : "";
  return (
    <Page title="Members" note={note} tools={<ActionButton action={saveBackup(status.data)} />}>
      <Loaded from={status} denial={denied("observe")}>
        {({ members, leaders, clients = 0, node }) => (
          <>
            <div class="members">
              {members
                .toSorted((a, b) => a.name.localeCompare(b.name))
                .map((member) => (
                  <Member key={member.id} member={member} />
                ))}
            </div>
            <Machines />
            <Card title="Elections" note={leaders && `since the start of ${node.name}`}>
              {leaders?.length ? (
                <Elections leaders={leaders} />
              ) : (
                <p class="empty">{leaders ? "No elections yet." : "Only servers record elections."}</p>
              )}
            </Card>
            {clients > 0 && <ClientNodes server={node.name} count={clients} />}
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Member({ member }: { member: NodeView }) {
  const { id, name, ip, ports, lag, silentMs, version, status } = member;
  const role = roleOf(member, health.value?.leader);
  return (
    <Card title={name} note={role === "leader" ? <Badge state={role} /> : role} tools={<MemberState {...member} />}>
      <div class="part">
        <Facts
          of={{
            Address: writtenAddress(ip, ports.api),
            "Lag in entries": lag === null ? "unknown" : numberText(lag),
            "Last contact": silentMs === null ? "unknown" : `${durationText(silentMs)} ago`,
            Version: version || "unknown",
            Id: <code>{id}</code>,
          }}
        />
      </div>
      <div class="part row end">
        {role === "voter" && status === "alive" && <ActionButton action={transferLeadership(member)} />}
        <ActionButton action={removeMember(member)} />
      </div>
    </Card>
  );
}

function Elections({ leaders }: { leaders: readonly Leadership[] }) {
  return (
    <ol class="part timeline">
      {leaders.map(({ term, leader, name, since, reason, ended }) => (
        <li key={`${term} ${since}`} class={ended ? "unknown" : "leader"}>
          <div class="row">
            <strong>{visible(name ?? leader)}</strong>
            <Tags tags={[`term ${term}`]} />
            <Ago time={since} />
          </div>
          <p class="muted">Elected: {reason}</p>
          {ended && (
            <p class="muted">
              Ended after {durationText(Date.parse(ended.until) - Date.parse(since))}: {ended.reason}
            </p>
          )}
        </li>
      ))}
    </ol>
  );
}
