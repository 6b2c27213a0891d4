import type { LogId, LogPosition } from "@dister/types";

/** A row of `service` joined with its row of `service_state`. */
export interface ServiceRow {
  readonly name: string;
  readonly definition: string;
  readonly defined_index: number;
  readonly state: string;
  readonly modify_index: number;
}

/** A row of `version`. */
export interface VersionRow {
  readonly key: string;
  /** JSON of the earlier versions, oldest first (docs/formats/snapshot.md). */
  readonly versions: string;
}

/** A row of `lock`. */
export interface LockRow {
  readonly name: string;
  readonly delayed_until_ms: number;
  /** JSON of the claims in order (docs/formats/snapshot.md). */
  readonly claims: string;
}

/** A row of `request`. */
export interface RequestRow {
  readonly session: string;
  readonly time_ms: number;
  readonly open_from: number;
  /** JSON of the retained outcomes (docs/formats/snapshot.md). */
  readonly outcomes: string;
}

/** The row of `position`. */
export interface Positions {
  readonly applied: LogPosition;
  readonly appliedLogId: LogId;
  readonly serviceLogId: LogId;
  readonly logTimeMs: number;
  readonly restoredFrom: LogPosition;
}
