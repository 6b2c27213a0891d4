// Builds the plain data that `plan` and the invariants read.

import type { Program } from "../src/core/program.ts";
import type { ProcessView } from "../src/core/state.ts";
import { VersionState } from "../src/core/version-state.ts";
import { PROGRAM } from "./stage.ts";

export function versionOf(id: string, origin: "trial" | "saved", program: Partial<Program> = {}): VersionState {
  return new VersionState({ id, label: id, program: { ...PROGRAM, ...program }, variables: {} }, origin);
}

/** Returns a frozen process, which is current and serves unless `fields` says otherwise. */
export function processOf(fields: Pick<ProcessView, "id" | "slot" | "version"> & Partial<ProcessView>): ProcessView {
  return Object.freeze({
    number: fields.slot,
    role: "current",
    state: "serving",
    isLaunched: true,
    passesCheck: true,
    isOversized: false,
    retiredAtMs: Number.POSITIVE_INFINITY,
    ...fields,
  });
}
