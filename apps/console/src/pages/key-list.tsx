import type { Page as KeyPage, KvRecord, Watched } from "@dister/client";
import { hiddenLines, isEnvironment } from "@dister/model/environment";
import { isReservedKey, prefixIncludes } from "@dister/model/keys";
import { countText } from "@dister/model/text";
import { useEffect, useMemo } from "preact/hooks";
import { deleteFolder, saveDenial } from "../actions/keys.ts";
import { createKey } from "../live/drafts.ts";
import { hrefWith, route, setQuery } from "../live/route.ts";
import { client, denied, prefixes, wholeNames } from "../live/session.ts";
import type { Cluster } from "../live/use-cluster.ts";
import { useRead } from "../live/use-read.ts";
import { useChanges } from "../live/use-watches.ts";
import { hrefOf } from "../model/address.ts";
import { visible } from "../model/format.ts";
import { searchKeys } from "../model/key-search.ts";
import { confirmWhenReady, GuardedButton } from "../parts/action-dialog.tsx";
import { Detail } from "../parts/detail.tsx";
import { Search } from "../parts/filters.tsx";
import { Icon } from "../parts/icon.tsx";
import { ReadAgo } from "../parts/labels.tsx";
import { Loaded, Notice, Page } from "../parts/layout.tsx";
import { PageLinks } from "../parts/page-links.tsx";
import { Table } from "../parts/table.tsx";
import { DeletedKeys } from "./deleted-keys.tsx";
import { KeyCards } from "./key-cards.tsx";
import { Drafts } from "./key-editor.tsx";

export function KeysPage({ status }: Cluster) {
  const { prefix = "", after = "", search = "", key, deleted } = route.value.query;
  const count = status.data?.keys;
  const tools = (
    <>
      {prefix.endsWith("/") && !search && !deleted && !isReservedKey(prefix) && (
        <GuardedButton
          label="Delete folder"
          isDestructive
          disabledReason={denied("kv:write", prefix) ?? denied("kv:read", prefix)}
          onClick={() => confirmWhenReady(deleteFolder(prefix))}
        />
      )}
      <GuardedButton label="Create key" disabledReason={saveDenial()} onClick={() => createKey(prefix)} />
    </>
  );
  return (
    <Page title="Keys" note={count !== undefined && countText(count, "key")} tools={tools}>
      <Drafts />
      <div class={key ? "split keys" : ""}>
        <div class="stack">
          <div class="row">
            <Search label={prefix ? `Search names in ${visible(prefix)}` : "Search names"} />
            <button type="button" onClick={() => setQuery({ deleted: deleted ? "" : "true", after: "" })}>
              {deleted ? "Show existing keys" : "Show deleted keys"}
            </button>
          </div>
          <div class="card">
            <Path prefix={prefix} />
            {deleted ? (
              <DeletedKeys targets={readableParts(prefix)} />
            ) : (
              <Folder prefix={prefix} after={after} search={search} />
            )}
          </div>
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

/** A search starts once the user has stopped typing for this long. */
const TYPING_MS = 250;
const LOCAL = { consistency: "local" } as const;

interface Place {
  prefix: string;
  after: string;
  search: string;
}

/**
 * Reads one page of a folder of keys, or of a search in the folder and its subfolders. If the token cannot read the folder, the
 * prefixes that it can read (`roots`) are shown as subfolders, beside the keys that it can read by their exact `names`.
 */
function usePage({ prefix, after, search }: Place, roots: readonly string[], names: readonly string[]) {
  const ended = useMemo(() => new AbortController(), [prefix, after, search]);
  useEffect(() => () => ended.abort(), [ended]);
  const page = useRead<KeyPage>(async () => {
    const reads = names.filter((name) => name.includes(search)).map((name) => client.kv.record(name, LOCAL));
    const named = after ? [] : (await Promise.all(reads)).filter((record) => record !== undefined);
    if (search) {
      await new Promise((resolve) => setTimeout(resolve, TYPING_MS));
      const query = { prefixes: isReadable(prefix) ? [prefix] : roots, contains: search, after };
      const found = await searchKeys(client.kv, query, ended.signal);
      return { ...found, items: [...named, ...found.items] };
    }
    if (!isReadable(prefix)) return { items: named, folders: roots, next: null };
    return client.kv.page(prefix, { after, separator: "/", ...LOCAL });
  }, [ended]);
  // Refresh a folder after changes, but not a search, which is too expensive to repeat.
  useChanges(search ? [] : isReadable(prefix) ? [{ prefix }] : names.map((key) => ({ key })), page.refresh);
  return page;
}

const isReadable = (prefix: string) => prefixes("kv:read").some((granted) => prefix.startsWith(granted));
const rootsIn = (prefix: string) => prefixes("kv:read").filter((one) => one.startsWith(prefix));
const namesIn = (prefix: string) => wholeNames("kv:read").filter((name) => prefixIncludes(prefix, name));
const pathOf = (prefix: string) => prefix.match(/[^/]*\//gy) ?? [];

/** Returns what the token can watch in a folder and its subfolders. */
function readableParts(prefix: string): Watched[] {
  if (isReadable(prefix)) return [{ prefix }];
  return [...rootsIn(prefix).map((root) => ({ prefix: root })), ...namesIn(prefix).map((key) => ({ key }))];
}

function Path({ prefix }: { prefix: string }) {
  const path = pathOf(prefix);
  return (
    <nav class="part row path" aria-label="Folders">
      <a href={hrefOf("keys")}>All keys</a>
      {path.map((name, at) => (
        <a key={at} href={hrefOf("keys", { prefix: path.slice(0, at + 1).join("") })}>
          {visible(name.slice(0, -1) || name)}
        </a>
      ))}
    </nav>
  );
}

function Folder(place: Place) {
  const { prefix, search } = place;
  const roots = rootsIn(prefix);
  const names = namesIn(prefix);
  const page = usePage(place, roots, names);
  const short = (name: string) => visible(name.slice(pathOf(prefix).join("").length) || name);
  const linkTo = (row: string | KvRecord) =>
    typeof row === "string" ? (
      <a href={hrefOf("keys", { prefix: row })}>
        <Icon name="folder" />
        {short(row)}
      </a>
    ) : (
      <a href={hrefWith({ key: row.key })} title={visible(row.key)} aria-current={row.key === route.value.query["key"]}>
        <Icon name="key" />
        {short(row.key)}
      </a>
    );
  return (
    <Loaded from={page} denial={roots.length + names.length > 0 ? undefined : denied("kv:read", prefix)}>
      {({ folders = [], items, next }) => (
        <>
          <Notice
            level="warning"
            text={
              !!search &&
              next !== null &&
              `The results are incomplete: the search stopped at ${next}. Type more, open a folder, or go to the next page.`
            }
          />
          <Table
            label="Keys"
            rows={[...folders, ...items]}
            idOf={(row) => (typeof row === "string" ? row : row.key)}
            empty={search ? "No name matches." : "No keys here."}
            columns={[
              ["Name", linkTo],
              [
                "Value",
                (row) =>
                  typeof row !== "string" && <code class="muted">{visible(previewText(row).slice(0, 200))}</code>,
                search && "optional",
              ],
            ]}
          />
          {search && (
            <p class="part">
              <ReadAgo time={page.time} />
            </p>
          )}
          <PageLinks next={next} />
        </>
      )}
    </Loaded>
  );
}

function previewText({ key, value }: KvRecord): string {
  if (typeof value !== "string") return countText(value.length, "byte");
  return isEnvironment(key, value) ? hiddenLines(key, value).join(", ") : value;
}
