import type { Instance } from "@dister/client";
import { useId } from "preact/hooks";
import { route, setQuery } from "../live/route.ts";
import { visible } from "../model/format.ts";
import { STATES, tagsOf } from "../model/services.ts";

/** The maximum number of options in a drop-down list. More tags than this get a field that suggests them as the user types. */
const OPTIONS_MAX = 200;

/** A table with more rows than this does not fit on the screen, and gets a search field. */
export const UNFILTERED_ROWS_MAX = 14;

/**
 * A search field whose text is stored in a query parameter of the page's address. Typing returns to the first page of results.
 * @param cursor - the query parameter that stores where the page of results starts.
 */
export function Search({
  label,
  name = "search",
  cursor = "after",
  list,
}: {
  label: string;
  name?: string;
  cursor?: string;
  /** The id of a `datalist` with suggestions. */
  list?: string;
}) {
  return (
    <input
      type="search"
      aria-label={label}
      aria-keyshortcuts="/"
      placeholder={label}
      list={list}
      spellcheck={false}
      value={route.value.query[name] ?? ""}
      onInput={({ currentTarget }) => setQuery({ [name]: currentTarget.value, [cursor]: "" })}
    />
  );
}

/** A drop-down list whose choice is stored in a query parameter of the page's address. */
export function Choice({ name, unset, options }: { name: string; unset: string; options: readonly string[] }) {
  const chosen = route.value.query[name] ?? "";
  // The choice still filters when its option is gone, so the list must still show it.
  const shown = chosen === "" || options.includes(chosen) ? options : [chosen, ...options];
  return (
    <select
      aria-label={name}
      value={chosen}
      onChange={({ currentTarget }) => setQuery({ [name]: currentTarget.value, after: "" })}
    >
      <option value="">{unset}</option>
      {shown.map((one) => (
        <option key={one} value={one}>
          {visible(one)}
        </option>
      ))}
    </select>
  );
}

export function InstanceFilters({ instances }: { instances: readonly Instance[] }) {
  return (
    <div class="row">
      <Search label="Search by name, address, or tag" />
      <Choice name="state" unset="All states" options={STATES} />
      <TagFilter tags={tagsOf(instances)} />
    </div>
  );
}

function TagFilter({ tags }: { tags: readonly string[] }) {
  const list = useId();
  if (tags.length <= OPTIONS_MAX) return <Choice name="tag" unset="All tags" options={tags} />;
  const typed = route.value.query["tag"] ?? "";
  const suggested = tags.filter((tag) => tag.includes(typed)).slice(0, OPTIONS_MAX);
  return (
    <>
      <Search name="tag" label="Tag" list={list} />
      <datalist id={list}>
        {suggested.map((tag) => (
          <option key={tag} value={tag} />
        ))}
      </datalist>
    </>
  );
}
