import { bakeMode, versionText } from "@dister/deploy/internal/browser";
import { groupsOf } from "@dister/model/collections";
import { countText } from "@dister/model/text";
import { hrefOf } from "../model/address.ts";
import { isStarting, latelyOf, type WatchedApplication } from "../model/applications.ts";
import { errorsText, requestsText, visible } from "../model/format.ts";
import { latestRollout, rolloutTitle, rolloutTone, statusText } from "../model/rollouts.ts";
import { Ago, Badge } from "../parts/labels.tsx";
import { Card } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";

/** Shows a row for each application, and nothing in a cluster without applications. */
export function Applications({ applications }: { applications: readonly WatchedApplication[] }) {
  if (applications.length === 0) return null;
  return (
    <Card title="Applications">
      <Table
        label="Applications"
        rows={applications.toSorted((a, b) => a.service.localeCompare(b.service))}
        idOf={({ service }) => service}
        empty="No applications."
        isWide
        columns={[
          ["Application", ({ service }) => <a href={hrefOf(`services/${service}`)}>{service}</a>],
          ["Release", ({ head }) => head && visible(versionText(head.current)), "fitted"],
          ["Machines", (one) => <Machines application={one} />],
          ["Requests, 5 min", (one) => requestsText(latelyOf(one))],
          ["Errors, 5 min", (one) => errorsText(latelyOf(one))],
          ["Last change", (one) => <LastChange application={one} />, "broad wrapped"],
        ]}
      />
    </Card>
  );
}

/** A machine passes if the instances of all its process types do. */
function Machines({ application: { instances } }: { application: WatchedApplication }) {
  const machines = [...groupsOf(instances, ({ id }) => [id]).values()];
  const passing = machines.filter((own) => own.every(({ state }) => state === "passing"));
  if (passing.length === machines.length) return <Badge state="passing" text={countText(machines.length, "machine")} />;
  const unwell = instances.filter((one) => one.state !== "passing" && !isStarting(one));
  const isBroken = unwell.some(({ state }) => state === "critical" || state === "absent");
  const text = `${passing.length} of ${machines.length} ${unwell.length === 0 ? "started" : "passing"}`;
  return <Badge state={isBroken ? "critical" : unwell.length > 0 ? "warning" : "starting"} text={text} />;
}

function LastChange({ application }: { application: WatchedApplication }) {
  const { head, bake, verdict } = application;
  const rollout = latestRollout(application);
  const isLater = rollout !== undefined && rollout.status !== "done" && rollout.number > (head?.current.number ?? 0);
  const change = isLater ? { ...rollout, at: rollout.updatedAt } : (verdict?.version ?? head?.current);
  if (change === undefined) return null;
  const mode = bake && bakeMode(head!.bake!, bake);
  const hasAlerts = Boolean((bake ?? verdict)?.alerts.length);
  return (
    <div>
      <span class="row">
        {isLater && <Badge state={rolloutTone(rollout)} text={statusText(rollout)} />}
        {!isLater && verdict?.status === "rejected" && <Badge state="critical" text="rolled back" />}
        {hasAlerts && <Badge state="critical" text="alert" />}
        {!isLater && mode !== undefined && mode !== "off" && <Badge state="trial" text={`bake: ${mode}`} />}
        <span>{visible(`${rolloutTitle(change)} by ${change.author}`)}</span>
        <Ago time={change.at} />
      </span>
    </div>
  );
}
