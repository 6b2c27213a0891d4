import { countText, problemText, quorumText } from "@dister/model/text";
import { denied, health } from "../live/session.ts";
import type { Cluster } from "../live/use-cluster.ts";
import { useEvents } from "../live/use-events.ts";
import { serviceTargets } from "../live/use-services.ts";
import { hrefOf } from "../model/address.ts";
import { clusterTimeline } from "../model/events.ts";
import { visible } from "../model/format.ts";
import { problemHref } from "../model/problems.ts";
import { roleOf } from "../model/status.ts";
import { Message } from "../parts/code.tsx";
import { Badge, MemberState } from "../parts/labels.tsx";
import { Card, Loaded, Page } from "../parts/layout.tsx";
import { Timeline } from "../parts/timeline.tsx";
import { Applications } from "./applications.tsx";
import { RolloutLines } from "./rollout.tsx";

const PROBLEMS_MAX = 12;
const EVENTS_MAX = 20;

/** Says which problems the rights of the caller hide. Without these rights, an empty list does not mean that all is well. */
function unseenText(): string | undefined {
  if (denied("observe")) {
    return "Problems of servers and machines are not shown. To see them, sign in with a token that has `observe`.";
  }
  if (denied("service:read", "")) return "Problems of the services that you cannot read may be missing.";
  return undefined;
}

export function OverviewPage({ applications, problems, rollouts, services, status }: Cluster) {
  const events = useEvents(serviceTargets(services.data));
  const { members, quorum, leaders = [], memberEvents } = status.data ?? {};
  const timeline = clusterTimeline(events, rollouts, leaders, memberEvents).slice(0, EVENTS_MAX);
  const leader = members?.find(({ id }) => id === health.value?.leader);
  const summary = [
    members &&
      `${members.filter((one) => one.status === "alive").length} of ${countText(members.length, "member")} alive`,
    quorum && quorumText(quorum),
    leader && `leader ${leader.name}`,
    services.data && countText(services.data.length, "service"),
  ];
  const unseen = unseenText();
  const isComplete = services.data && (status.data || denied("observe"));
  const found = {
    data: isComplete || problems.length > 0 ? problems : undefined,
    error: status.error ?? services.error,
  };
  return (
    <Page title="Overview" note={summary.filter(Boolean).join(" · ")}>
      <Applications applications={applications} />
      <Card title="Needs attention">
        <Loaded from={found}>
          {() => (
            <ul class="problems">
              {problems.slice(0, PROBLEMS_MAX).map((problem) => (
                <li key={problem.title}>
                  <a href={problemHref(problem)}>
                    <Badge state={problem.severity} />
                    <strong>
                      <Message text={problem.title} />
                    </strong>
                    <span class="muted">
                      <Message text={problemText(problem)} />
                    </span>
                  </a>
                </li>
              ))}
              {problems.length > PROBLEMS_MAX && (
                <li>
                  <a href={hrefOf("services")}>{countText(problems.length - PROBLEMS_MAX, "more problem")}</a>
                </li>
              )}
              {unseen !== undefined && (
                <li class="empty">
                  <Message text={unseen} />
                </li>
              )}
              {unseen === undefined && problems.length === 0 && (
                <li class="empty">
                  <Badge state="passing" text="No problems" />
                </li>
              )}
            </ul>
          )}
        </Loaded>
      </Card>
      <RolloutLines rollouts={rollouts} />
      <div class="members">
        {members
          ?.toSorted((a, b) => a.name.localeCompare(b.name))
          .map((member) => (
            <a key={member.id} class="card part row between" href={hrefOf("members")}>
              <span class="row">
                <strong>{visible(member.name)}</strong>
                <span class="muted">{roleOf(member, leader?.id)}</span>
              </span>
              <MemberState {...member} />
            </a>
          ))}
      </div>
      <Card title="Recent events">
        {timeline.length > 0 ? <Timeline entries={timeline} /> : <p class="empty">No recent events.</p>}
      </Card>
    </Page>
  );
}
