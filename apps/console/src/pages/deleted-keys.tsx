import type { Watched } from "@dister/client";
import { hrefWith, route } from "../live/route.ts";
import { useDeletedKeys } from "../live/use-deleted-keys.ts";
import { visible } from "../model/format.ts";
import { Table } from "../parts/table.tsx";

/**
 * Leads to the history of a deleted key, from which the user can roll it back.
 * @param targets - what the token can read in the open folder.
 */
export function DeletedKeys({ targets }: { targets: readonly Watched[] }) {
  const { prefix = "", search = "", key: selected } = route.value.query;
  const rows = useDeletedKeys(targets).filter((key) => key.toLowerCase().includes(search.toLowerCase()));
  const named = search.startsWith(prefix) ? search : prefix + search;
  const link = (key: string) => (
    <a href={hrefWith({ key })} title={visible(key)} aria-current={key === selected}>
      {visible(key)}
    </a>
  );
  return (
    <>
      <Table
        label="Deleted keys"
        rows={rows}
        idOf={(key) => key}
        empty={search ? "No recently deleted key matches." : "No recent deletions."}
        columns={[["Recently deleted", link]]}
      />
      <p class="part muted">
        {search ? (
          <a href={hrefWith({ key: named })}>
            <u>Open the history of {visible(named)}</u>
          </a>
        ) : (
          "To open the history of a key that is not listed, search for its whole name."
        )}
      </p>
    </>
  );
}
