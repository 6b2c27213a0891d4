import type { AuditView, TokenView } from "@dister/types/internal";
import { createToken, revokeToken } from "../actions/tokens.ts";
import { route } from "../live/route.ts";
import { caller, client, denied } from "../live/session.ts";
import { useRead } from "../live/use-read.ts";
import { visible } from "../model/format.ts";
import { ActionButton } from "../parts/action-dialog.tsx";
import { Search, UNFILTERED_ROWS_MAX } from "../parts/filters.tsx";
import { Ago, Badge, nowMs, ReadAgo, Tags } from "../parts/labels.tsx";
import { Card, Facts, Loaded, Page } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";

export function AccessPage() {
  const denial = denied("admin");
  // This page does not refresh on a timer, because each of these reads adds a record to the audit trail.
  const access = useRead(() => (denial ? undefined : Promise.all([client.tokens.list(), client.roles.list()])), []);
  const [tokens, roles = []] = access.data ?? [];
  const { token: search = "" } = route.value.query;
  const hasSearch = (tokens?.length ?? 0) > UNFILTERED_ROWS_MAX || search !== "";
  const tools = !denial && (
    <>
      {hasSearch && <Search label="Search tokens" name="token" />}
      <ReadAgo time={access.time} />
      <button type="button" onClick={access.refresh}>
        Refresh
      </button>
    </>
  );
  return (
    <Page
      title="Tokens and audit"
      note={
        <>
          Your rules: <Tags tags={caller.value?.rules} />
        </>
      }
      tools={<ActionButton action={createToken()} />}
    >
      <Card title="Tokens" note={tokens?.length} tools={tools}>
        <Loaded from={access} denial={denial}>
          {([all]) => <Tokens all={all} search={search} />}
        </Loaded>
      </Card>
      {roles.length > 0 && (
        <Card title="Roles">
          <div class="part">
            <Facts of={Object.fromEntries(roles.map(({ name, rules }) => [name, <Tags key={name} tags={rules} />]))} />
          </div>
        </Card>
      )}
      {!denial && <Audit tokens={tokens ?? []} />}
    </Page>
  );
}

function Tokens({ all, search }: { all: readonly TokenView[]; search: string }) {
  const matches = ({ name, id, roles, rules }: TokenView) =>
    [name, id, ...roles, ...rules].join(" ").toLowerCase().includes(search.toLowerCase());
  return (
    <Table
      label="Tokens"
      isWide
      rows={all.filter(matches)}
      idOf={({ id }) => id}
      empty={all.length > 0 ? "No token matches." : "Access control is off. To turn it on, run: dister token bootstrap"}
      columns={[
        ["Name", ({ name }) => <strong>{visible(name)}</strong>],
        ["Id", ({ id }) => <code class="muted">{id}</code>],
        [
          "Rules",
          (token) => <Tags tags={[...token.roles.map((role) => `role ${role}`), ...token.rules.toSorted()]} />,
          "broad",
        ],
        ["Expires", ({ expires }) => <Expiry time={expires} />],
        ["Action", (token) => <ActionButton action={revokeToken(token)} />, "actions"],
      ]}
    />
  );
}

function Expiry({ time }: { time: string | null | undefined }) {
  if (!time) return <>never</>;
  return (
    <span title={new Date(time).toLocaleString()}>
      {Date.parse(time) <= nowMs.value ? "expired" : time.slice(0, 10)}
    </span>
  );
}

function Audit({ tokens }: { tokens: readonly TokenView[] }) {
  const audit = useRead(() => client.audit(), []);
  const { search = "" } = route.value.query;
  const namesById = new Map(tokens.map(({ id, name }) => [id, name]));
  const nameOf = ({ token }: AuditView) => namesById.get(token ?? "") ?? token ?? "none";
  const matches = (one: AuditView) =>
    [nameOf(one), one.token, one.call, one.address, one.outcome, ...one.names]
      .join(" ")
      .toLowerCase()
      .includes(search.toLowerCase());
  const tools = (
    <>
      <Search label="Search records" />
      <ReadAgo time={audit.time} />
      <button type="button" onClick={audit.refresh}>
        Refresh
      </button>
    </>
  );
  return (
    <Card title="Audit trail" note="newest records of one server" tools={tools}>
      <Loaded from={audit}>
        {(records) => (
          <Table
            label="Audit trail"
            isWide
            rows={records.filter(matches)}
            empty={records.length > 0 ? "No record matches." : "No records."}
            columns={[
              ["Time", ({ time }) => <Ago time={time} />, "narrow"],
              ["Token", (record) => visible(nameOf(record))],
              [
                "Call",
                ({ call, names, omitted, grants, count }) => (
                  <>
                    <code>{call}</code> <Tags tags={omitted > 0 ? [...names, `${omitted} more`] : names} />
                    {count && ` (${count} times) `}
                    {grants && <Tags tags={[...grants.rules, ...(grants.roles ?? [])]} />}
                  </>
                ),
                "broad",
              ],
              ["Address", ({ address }) => address],
              [
                "Outcome",
                ({ outcome }) => (
                  <Badge
                    state={outcome === "ok" ? "passing" : "critical"}
                    text={outcome.replace("DISTER_ERR_", "").toLowerCase()}
                  />
                ),
                "narrow",
              ],
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}
