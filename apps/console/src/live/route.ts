import { signal } from "@preact/signals";
import { hrefOf, parseAddress, type Query } from "../model/address.ts";

export const route = signal(parseAddress(location.hash));

function readLocation(): void {
  route.value = parseAddress(location.hash);
}
addEventListener("hashchange", readLocation);

/** Returns a link to the current page with some query parameters changed. */
export function hrefWith(changes: Query): string {
  const { page, name, query } = route.value;
  return hrefOf(name ? `${page}/${name}` : page, { ...query, ...changes });
}

/** Changes query parameters of the current page, without adding an entry to the browser's history. */
export function setQuery(changes: Query): void {
  history.replaceState(null, "", hrefWith(changes));
  readLocation();
}
