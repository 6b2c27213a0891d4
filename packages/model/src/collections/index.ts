/** Sorted lists, groups, and the order of keys. */

export { compareText } from "./compare-text.ts";
export { groupsOf } from "./groups.ts";
export { mapLazily } from "./map-lazily.ts";
export { SortedList } from "./sorted-list.ts";
