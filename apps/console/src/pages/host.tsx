import { countText, numberText, problemText } from "@dister/model/text";
import { useEffect } from "preact/hooks";
import { route } from "../live/route.ts";
import { client, denied } from "../live/session.ts";
import type { Cluster } from "../live/use-cluster.ts";
import { RARE_REFRESH_MS, useRead } from "../live/use-read.ts";
import { hrefOf } from "../model/address.ts";
import { visible } from "../model/format.ts";
import { hostsOf, hostTitle, type Placed } from "../model/hosts.ts";
import { isInUse, rankOf, reasonOf, stateOf } from "../model/services.ts";
import { Ago, Badge, ReadAgo } from "../parts/labels.tsx";
import { Loaded, Notice, Page } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";

/** The page needs the names and addresses of all machines, which rarely change. */
const MACHINES_REFRESH_MS = 60_000;

/** All instances at one address with the reasons of their states, and the problems of the machine that has the address. */
export function HostPage({ services, status }: Cluster) {
  const { address = "" } = route.value.query;
  const machines = useRead(() => (denied("observe") ? undefined : client.nodes.machines()), [], MACHINES_REFRESH_MS);
  const hosts = hostsOf(services.data ?? [], machines.data, status.data?.members);
  const host = hosts.find((one) => one.address === address) ?? { address, instances: [] };
  const { machine } = host;
  const rows = host.instances.toSorted((a, b) => rankOf(a.instance) - rankOf(b.instance));
  const names = new Set(rows.filter(({ instance }) => instance.state !== "passing").map(({ service }) => service.name));
  const reasons = useRead(() => readReasons(names), [[...names].join("/")], RARE_REFRESH_MS);
  useEffect(reasons.refresh, [rows.map(({ instance }) => instance.state).join()]);
  const reason = ({ service, instance }: Placed) => visible(reasons.data?.get(`${service.name}/${instance.id}`) ?? "");
  const href = ({ service, instance }: Placed) => hrefOf(`services/${service.name}`, { instance: instance.id });
  const problems = status.data?.nodeProblems.filter(({ node }) => node === (machine?.name ?? address));
  const inUseCount = rows.filter(({ instance }) => isInUse(instance)).length;
  const note = `${numberText(inUseCount)} of ${countText(rows.length, "instance")} in use`;
  return (
    <Page title={hostTitle(host)} note={note} tools={names.size > 0 && <ReadAgo time={reasons.time} />}>
      {problems?.map((problem) => (
        <Notice key={problem.title} text={`${problem.title}. ${problemText(problem)}`} />
      ))}
      <Notice level="warning" text={reasons.error && `Check results cannot be refreshed: ${reasons.error.message}`} />
      <div class="card">
        <Loaded from={services} denial={denied("service:read")}>
          {() => (
            <Table
              label="Instances"
              rows={rows}
              idOf={href}
              empty="No instances are registered at this address."
              columns={[
                ["Service", (row) => <a href={href(row)}>{row.service.name}</a>],
                ["Instance", ({ instance }) => visible(instance.id), "optional"],
                ["State", ({ instance }) => <Badge state={stateOf(instance)} />, "state"],
                ["Changed", ({ instance }) => <Ago time={instance.since} />, "versions optional"],
                ["Reason", (row) => <span class="muted">{reason(row)}</span>, "reasons wrapped optional"],
              ]}
            />
          )}
        </Loaded>
      </div>
    </Page>
  );
}

/** Reads one service at a time, because a node limits the concurrent calls of a caller. */
async function readReasons(services: Iterable<string>): Promise<Map<string, string>> {
  const reasons = new Map<string, string>();
  for (const name of services)
    for (const one of (await client.services.checks(name)).instances) reasons.set(`${name}/${one.id}`, reasonOf(one));
  return reasons;
}
