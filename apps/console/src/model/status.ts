import type { NodeView } from "@dister/client";

export interface Leadership {
  readonly term: number;
  readonly leader: string;
  readonly name: string | null;
  readonly reason: string;
  readonly since: string;
  readonly ended: { readonly until: string; readonly reason: string } | null;
}

/** The used part of `GET /cluster/status`. A client node lacks the optional fields. */
export interface Status {
  readonly node: Pick<NodeView, "id" | "name" | "group">;
  readonly waitingFor: string | null;
  readonly members: readonly NodeView[];
  readonly appliedLogId: number;
  readonly leaders?: readonly Leadership[];
  readonly keys?: number;
  readonly clients?: readonly Pick<NodeView, "id" | "name" | "ip" | "version">[];
  readonly disk?: Readonly<Record<"logBytes" | "stateBytes" | "freeBytes" | "totalBytes", number>> | null;
}

const MONITOR = 2;

export function roleOf({ id, voter, role }: NodeView, leader: string | null | undefined): string {
  if (id === leader) return "leader";
  if (voter) return "voter";
  return role === MONITOR ? "monitor" : "learner";
}
