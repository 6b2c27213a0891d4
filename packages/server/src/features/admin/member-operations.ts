import type { ErrorCode, LogId, NodeId, Propagation, ServiceChecks } from "@dister/types";
import type { ServiceReport } from "@dister/types/schemas";
import type { Health, Operations } from "../../api/api-node.ts";
import type { PropagationTracker } from "../watches/propagation.ts";
import { type StatusReportParts, statusReport } from "./status-report.ts";

interface MemberOperationsParts extends StatusReportParts {
  readonly propagation: PropagationTracker;
}

/** Operating a member, and the cluster through it. */
export class MemberOperations implements Operations {
  readonly #parts: MemberOperationsParts;

  constructor(parts: MemberOperationsParts) {
    this.#parts = parts;
  }

  health(): Health {
    const { status, notReady } = this.#parts.member;
    return { leader: status?.leader ?? null, reason: notReady ?? null, code: this.#reasonCode() };
  }

  #reasonCode(): ErrorCode {
    const { status, isRemoved } = this.#parts.member;
    if (status === null || isRemoved) return "DISTER_ERR_NOT_FORMED";
    return status.leader === null ? "DISTER_ERR_NO_LEADER" : "DISTER_ERR_STOPPED";
  }

  status(): Promise<object> {
    return statusReport(this.#parts);
  }

  report(reports: readonly ServiceReport[]): Promise<void> {
    return this.#parts.peers.atLeader("health.report", reports);
  }

  checks(name: string): Promise<ServiceChecks> {
    return this.#parts.peers.atLeader("health.checks", { name });
  }

  propagation(logId: LogId, waitMs: number): Promise<Propagation> {
    return this.#parts.propagation.waitUntilAcknowledged(logId, waitMs);
  }

  transfer(to: NodeId | null): Promise<NodeId> {
    return this.#parts.peers.atLeader("cluster.transfer", { to });
  }
}
