import type { KvRecord } from "@dister/client";
import { createKey } from "../actions/keys.ts";
import { hrefWith, route } from "../live/route.ts";
import { client, denied, prefixes } from "../live/session.ts";
import type { Cluster } from "../live/use-cluster.ts";
import { useRead } from "../live/use-read.ts";
import { useChanges } from "../live/use-watches.ts";
import { hrefOf } from "../model/address.ts";
import { countText, visible } from "../model/format.ts";
import { sizeOf } from "../model/value.ts";
import { ActionButton } from "../parts/action-dialog.tsx";
import { Detail } from "../parts/detail.tsx";
import { Search } from "../parts/filters.tsx";
import { Icon } from "../parts/icon.tsx";
import { Loaded, Page } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";
import { KeyCards } from "./key-cards.tsx";

export function KeysPage({ status }: Cluster) {
  const { prefix = "", after = "", key } = route.value.query;
  const count = status.data?.keys;
  return (
    <Page
      title="Keys"
      note={count !== undefined && countText(count, "key")}
      tools={<ActionButton action={createKey(prefix)} />}
    >
      <div class={key ? "split keys" : ""}>
        <div class="stack">
          <div class="row">
            <Search name="prefix" label="Search by prefix" />
          </div>
          <Folder prefix={prefix} after={after} />
        </div>
        {key && (
          <Detail id={key}>
            <KeyCards key={key} name={key} />
          </Detail>
        )}
      </div>
    </Page>
  );
}

/** One page of one level of the tree. Above the prefixes of a token, these are the folders. */
function Folder({ prefix, after }: { prefix: string; after: string }) {
  const isReadable = !denied("kv:read", prefix);
  const roots = prefixes("kv:read").filter((one) => one.startsWith(prefix));
  const page = useRead(
    async () =>
      isReadable
        ? client.kv.page(prefix, { after, separator: "/", consistency: "local" })
        : { items: [], folders: roots, next: null },
    [prefix, after],
  );
  useChanges(isReadable ? [{ prefix }] : [], page.refresh);
  const path = prefix.match(/[^/]*\//g) ?? [];
  const short = (name: string) => visible(name.slice(path.join("").length) || name);
  const linkTo = (row: string | KvRecord) =>
    typeof row === "string" ? (
      <a href={hrefOf("keys", { prefix: row })}>
        <Icon name="folder" />
        {short(row)}
      </a>
    ) : (
      <a href={hrefWith({ key: row.key })} aria-current={row.key === route.value.query["key"]}>
        <Icon name="key" />
        {short(row.key)}
      </a>
    );
  return (
    <div class="card">
      <nav class="part row path" aria-label="Folders">
        <a href={hrefOf("keys")}>All keys</a>
        {path.map((name, at) => (
          <a key={at} href={hrefOf("keys", { prefix: path.slice(0, at + 1).join("") })}>
            {visible(name.slice(0, -1) || name)}
          </a>
        ))}
      </nav>
      <Loaded from={page} denial={roots.length > 0 ? undefined : denied("kv:read", prefix)}>
        {({ folders = [], items, next }) => (
          <>
            <Table
              label="Keys"
              rows={[...folders, ...items]}
              idOf={(row) => (typeof row === "string" ? row : row.key)}
              empty="No keys here."
              columns={[
                ["Name", linkTo],
                [
                  "Value",
                  (row) =>
                    typeof row !== "string" && (
                      <code class="muted">
                        {typeof row.value === "string"
                          ? visible(row.value.slice(0, 200))
                          : countText(sizeOf(row), "byte")}
                      </code>
                    ),
                ],
              ]}
            />
            {(after || next) && (
              <div class="part row between">
                <span>{after && <a href={hrefWith({ after: "" })}>First page</a>}</span>
                {next && <a href={hrefWith({ after: next })}>Next page</a>}
              </div>
            )}
          </>
        )}
      </Loaded>
    </div>
  );
}
