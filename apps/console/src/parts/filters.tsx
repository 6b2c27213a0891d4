import type { Instance } from "@dister/client";
import { route, setQuery } from "../live/route.ts";
import { visible } from "../model/format.ts";
import { STATES, tagsOf } from "../model/services.ts";

/** The search finds the others. */
const OPTIONS_MAX = 200;

/** A field for a parameter of the address. Typing returns to the first page. */
export function Search({ label, name = "search" }: { label: string; name?: string }) {
  return (
    <input
      type="search"
      aria-label={label}
      aria-keyshortcuts="/"
      placeholder={label}
      spellcheck={false}
      value={route.value.query[name] ?? ""}
      onInput={({ currentTarget }) => setQuery({ [name]: currentTarget.value, after: "" })}
    />
  );
}

/** A choice for a parameter of the address. */
export function Choice({ name, unset, options }: { name: string; unset: string; options: readonly string[] }) {
  return (
    <select
      aria-label={name}
      value={route.value.query[name] ?? ""}
      onChange={({ currentTarget }) => setQuery({ [name]: currentTarget.value })}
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
