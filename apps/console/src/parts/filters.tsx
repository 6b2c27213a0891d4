import type { Instance } from "@dister/client";
import { route, setQuery } from "../live/route.ts";
import { visible } from "../model/format.ts";
import { STATES, tagsOf } from "../model/services.ts";

/** The maximum number of options in a drop-down list. The user can find the others with the search field. */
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
}: {
  label: string;
  name?: string;
  cursor?: string;
}) {
  return (
    <input
      type="search"
      aria-label={label}
      aria-keyshortcuts="/"
      placeholder={label}
      spellcheck={false}
      value={route.value.query[name] ?? ""}
      onInput={({ currentTarget }) => setQuery({ [name]: currentTarget.value, [cursor]: "" })}
    />
  );
}

/** A drop-down list whose choice is stored in a query parameter of the page's address. */
export function Choice({ name, unset, options }: { name: string; unset: string; options: readonly string[] }) {
  return (
    <select
      aria-label={name}
      value={route.value.query[name] ?? ""}
      onChange={({ currentTarget }) => setQuery({ [name]: currentTarget.value, after: "" })}
    >
      <option value="">{unset}</option>
      {options.slice(0, OPTIONS_MAX).map((one) => (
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
      <Choice name="tag" unset="All tags" options={tagsOf(instances)} />
    </div>
  );
}
