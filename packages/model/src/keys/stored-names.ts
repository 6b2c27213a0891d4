// The records of deploys keep the names that 0.3.0 has given them, in the cluster and in the files of `dister run`. So both
// releases can read each other's records during an upgrade.

import { parse, type Shape } from "../json/shape.ts";

const STORED_NAMES = new Map([
  ["alert", "alarm"],
  ["alerts", "alarms"],
  ["analysis", "inquiry"],
  ["anomalies", "suspicions"],
  ["bake", "probation"],
  ["baseline", "past"],
  ["directory", "folder"],
  ["drift", "disagreement"],
  ["isAutoRollback", "isRejection"],
  ["isInconclusive", "isDoubt"],
  ["isRolledBack", "isUndone"],
  ["localState", "memory"],
  ["responseTimeout", "replyTimeout"],
  ["responseTimeoutMs", "replyTimeoutMs"],
  ["rollback", "undo"],
  ["rolledBack", "rejected"],
]);
const NAMES_IN_CODE = new Map([...STORED_NAMES].map(([name, stored]) => [stored, name]));
/** The fields whose values are such names, too. */
const WITH_NAMED_VALUES = ["bake", "probation", "mode", "problems"];
/** The objects whose keys a user has chosen. */
const USERS_MAPS = ["variables", "processes", "counts"];

/** Returns the JSON with which a record of deploys is stored. */
export function recordText(record: object): string {
  return JSON.stringify(translated(record, STORED_NAMES));
}

/** The reverse of {@link recordText}. Returns undefined if the text is not a record of this shape. */
export function parseRecord<T>(shape: Shape<T>, json: unknown): T | undefined {
  return parse((stored) => shape(translated(stored, NAMES_IN_CODE)), json);
}

export function nameInCode(stored: string): string {
  return NAMES_IN_CODE.get(stored) ?? stored;
}

/** @param field - the name of the field that contains the value. The `type` of a problem counts as `problems`. */
function translated(value: unknown, names: ReadonlyMap<string, string>, field = ""): unknown {
  if (typeof value === "string" && WITH_NAMED_VALUES.includes(field)) return names.get(value) ?? value;
  if (Array.isArray(value)) return value.map((item) => translated(item, names, field === "problems" ? field : ""));
  if (typeof value !== "object" || value === null || USERS_MAPS.includes(field)) return value;
  const entries = Object.entries(value).map(([name, inner]) => [
    names.get(name) ?? name,
    translated(inner, names, name === "type" ? field : name),
  ]);
  return Object.fromEntries(entries);
}
