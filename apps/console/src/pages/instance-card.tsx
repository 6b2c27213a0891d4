import type { Instance, InstanceChecks, Service } from "@dister/client";
import { weightText } from "@dister/model/services";
import { countText, numberText } from "@dister/model/text";
import { changeWeight, removeInstance, toggleDrain, weightDenial } from "../actions/services.ts";
import type { InstanceEvent } from "../model/events.ts";
import { visible } from "../model/format.ts";
import { addressOf, stateOf } from "../model/services.ts";
import type { Status } from "../model/status.ts";
import { ActionButton, confirmWhenReady, GuardedButton } from "../parts/action-dialog.tsx";
import { Ago, Badge, Tags } from "../parts/labels.tsx";
import { Card, Facts } from "../parts/layout.tsx";
import { Timeline } from "../parts/timeline.tsx";

const CHANGES_MAX = 8;

interface InstanceProps {
  service: Service;
  instance: Instance;
  results: InstanceChecks | undefined;
  status: Status | undefined;
  /** The recent events of all instances of the service. */
  events: readonly InstanceEvent[];
}

export function InstanceCard({ service, instance, results, status, events }: InstanceProps) {
  const { id, since, tags } = instance;
  const meta = Object.entries(instance.meta ?? {});
  const changes = events
    .filter((event) => event.id === id)
    .slice(-CHANGES_MAX)
    .reverse();
  const checks = results?.checks ?? [];
  const urls = instance.checks.flatMap(({ url }) => url ?? []);
  const nameOf = (member: string) => status?.members.find((one) => one.id === member)?.name ?? member;
  const tools = (
    <>
      <GuardedButton
        label="Change weight"
        disabledReason={weightDenial(service, instance)}
        onClick={() => confirmWhenReady(changeWeight(service, id))}
      />
      <ActionButton action={toggleDrain(service, instance)} />
      <ActionButton action={removeInstance(service, instance)} />
    </>
  );
  return (
    <Card title={id} note={<Badge state={stateOf(instance)} />} tools={tools}>
      {checks.map((check) => (
        <div key={check.id} class="part stack">
          <h3>
            {visible(check.id)} <Tags tags={[`${check.type} check`]} />
          </h3>
          {check.observers.length === 0 && <p class="muted">No result yet.</p>}
          {check.observers.map((report) => (
            <div key={report.node}>
              <samp class={report.state}>{visible(report.output) || "No result yet."}</samp>
              <small class="muted">
                {report.state} · {countText(report.checks, "check")} by {nameOf(report.node)}
                {report.latencyMs !== null && ` · ${numberText(report.latencyMs)} ms`}
              </small>
            </div>
          ))}
        </div>
      ))}
      <div class="part">
        <Facts
          of={{
            Address: visible(addressOf(instance)),
            "Checked at": urls.length > 0 && visible(urls.join(", ")),
            "In use": inUseText(instance),
            "Last change": changes.length === 0 && since && <Ago time={since} />,
            Checks: instance.checks.length === 0 && "none",
            Weight: weightText(instance),
            "Registered by": results?.owner && visible(results.owner),
            "Last changed by": results?.author && results.author !== results.owner && visible(results.author),
            Lease: instance.lease,
            Tags: tags && <Tags tags={tags} />,
            Meta: meta.length > 0 && <Tags tags={meta.map((pair) => pair.join(": "))} />,
          }}
        />
      </div>
      {changes.length > 0 && (
        <div>
          <h3 class="part caption">Last changes</h3>
          <Timeline entries={changes} />
        </div>
      )}
    </Card>
  );
}

function inUseText({ inUse, lastResort, weight }: Instance): string {
  if (weight === 0) return "no, because its weight is 0";
  return inUse ? "yes" : lastResort ? "no, unless no instance passes" : "no";
}
