// The lists of machines and of client nodes. A cluster can have thousands, so the node filters them and sends one page.
import type { MachineFilter, MachineView } from "@dister/client";
import { machineServices } from "@dister/model/services";
import { numberText } from "@dister/model/text";
import { useRef } from "preact/hooks";
import { toggleMachine } from "../actions/members.ts";
import { route } from "../live/route.ts";
import { client } from "../live/session.ts";
import { REFRESH_MS, useRead } from "../live/use-read.ts";
import { hrefOf } from "../model/address.ts";
import { visible } from "../model/format.ts";
import { ActionButton } from "../parts/action-dialog.tsx";
import { Choice, Search, UNFILTERED_ROWS_MAX } from "../parts/filters.tsx";
import { Badge, Tags } from "../parts/labels.tsx";
import { Card, ReadError } from "../parts/layout.tsx";
import { PageLinks } from "../parts/page-links.tsx";
import { Table } from "../parts/table.tsx";
import { hasZone } from "../parts/zone-counts.tsx";

const PAGE_ROWS = 200;
const MACHINE_BADGES = { alive: "passing", away: "critical", unknown: "unknown" };
const STATE_FILTERS: Readonly<Record<string, MachineFilter>> = {
  alive: { state: "alive" },
  away: { state: "away" },
  draining: { mode: "draining" },
};

export function Machines() {
  const { search, state = "", after } = route.value.query;
  const read = () => client.nodes.machinePage({ ...STATE_FILTERS[state], contains: search, after, limit: PAGE_ROWS });
  const { data, error } = useRead(read, [search, state, after], REFRESH_MS);
  const hasFilters = useIsLong(data?.total) || Boolean(search || state);
  const tools = hasFilters && (
    <>
      <Search label="Search machines" />
      <Choice name="state" unset="All states" options={Object.keys(STATE_FILTERS)} />
    </>
  );
  const count = hasFilters && data ? `${numberText(data.total)}, ` : "";
  return (
    <Card title="Machines" note={`${count}with the instances in use of each service`} tools={tools}>
      {data && <ReadError data={data} error={error} />}
      <Table
        key={after}
        label="Machines"
        isWide
        idOf={({ name, address }) => name + address}
        rows={data?.items ?? []}
        empty={error?.message ?? (data ? "No machine matches." : "Loading…")}
        columns={[
          ["Name", ({ name }) => visible(name)],
          [
            "Address",
            ({ address }) => address && <a href={hrefOf("services", { address })}>{visible(address)}</a>,
            "narrow",
          ],
          ...(data?.items.some(hasZone) ? [["Zone", ({ zone = "" }: MachineView) => zone, "narrow"] as const] : []),
          ["Role", ({ role }) => role, "narrow"],
          ["Status", (machine) => <MachineState {...machine} />, "narrow"],
          ["Services", ({ services }) => <Tags tags={machineServices(services)} />],
          ["Actions", (machine) => <ActionButton action={toggleMachine(machine)} />, "actions"],
        ]}
      />
      <PageLinks next={data?.next} />
    </Card>
  );
}

/** Whether a list has ever been too long for the screen. Its search field must stay while the list is read again. */
function useIsLong(total = 0): boolean {
  const isLong = useRef(false);
  isLong.current ||= total > UNFILTERED_ROWS_MAX;
  return isLong.current;
}

function MachineState({ state, mode, reason = "" }: MachineView) {
  const isDraining = mode === "draining" && state !== "away";
  return (
    <span title={visible(reason)}>
      {isDraining ? <Badge state={mode} /> : <Badge state={MACHINE_BADGES[state]} text={state} />}
    </span>
  );
}

/** @param count - the number of client nodes that follow the server. */
export function ClientNodes({ server, count }: { server: string; count: number }) {
  const { client: contains, clientsAfter: after } = route.value.query;
  const read = () => client.nodes.clientPage({ contains, after, limit: PAGE_ROWS });
  const { data, error } = useRead(read, [contains, after], REFRESH_MS);
  const rows = data?.items ?? [];
  const hasSearch = count > UNFILTERED_ROWS_MAX || Boolean(contains);
  const tools = hasSearch && <Search label="Search client nodes" name="client" cursor="clientsAfter" />;
  const total = hasSearch && data ? `${numberText(data.total)} ` : "";
  const problems = ["Problems", (row: (typeof rows)[number]) => <Tags tags={row.problems} />] as const;
  return (
    <Card title="Client nodes" note={`${total}that follow ${server}`} tools={tools}>
      {data && <ReadError data={data} error={error} />}
      <Table
        key={after}
        label="Client nodes"
        rows={rows}
        empty={error?.message ?? (data ? "No client node matches." : "Loading…")}
        columns={[
          ["Name", ({ name }) => visible(name)],
          ["Address", ({ ip }) => ip],
          ["Version", ({ version }) => version],
          ...(rows.some((row) => row.problems.length > 0) ? [problems] : []),
        ]}
      />
      <PageLinks next={data?.next} name="clientsAfter" />
    </Card>
  );
}
