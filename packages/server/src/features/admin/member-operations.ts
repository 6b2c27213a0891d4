import {
  DisterError,
  type ErrorCode,
  type LogId,
  type NodeId,
  type Propagation,
  type ServiceChecks,
} from "@dister/types";
import type { ServiceReport } from "@dister/types/schemas";
import type { Health, Operations } from "../../api/api-node.ts";
import type { PeerCall } from "../../peers/peer-calls.ts";
import type { PropagationTracker } from "../watches/propagation.ts";
import { serveLeaderView } from "./members-report.ts";
import { type StatusReportParts, statusReport } from "./status-report.ts";

const CALL_MS = 2_000;

interface MemberOperationsParts extends StatusReportParts {
  readonly propagation: PropagationTracker;
}

/** Operating a member, and the cluster through it. */
export class MemberOperations implements Operations {
  readonly #parts: MemberOperationsParts;

  constructor(parts: MemberOperationsParts) {
    this.#parts = parts;
    const { json, member } = parts;
    json.serve<{ to: NodeId | null }, NodeId>("cluster.transfer", (_from, { to }) =>
      member.services.raft.transferLeadership(to ?? undefined),
    );
    json.serve<readonly ServiceReport[], null>("health.report", (_from, reports) => {
      member.services.health.report(reports);
      return null;
    });
    json.serve<{ name: string }, ServiceChecks>("health.checks", (_from, { name }) => this.#checksHere(name));
    serveLeaderView(parts);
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

  async report(reports: readonly ServiceReport[]): Promise<void> {
    await this.#atLeader("health.report", reports, () => {
      this.#parts.member.services.health.report(reports);
      return null;
    });
  }

  checks(name: string): Promise<ServiceChecks> {
    return this.#atLeader("health.checks", { name }, () => this.#checksHere(name));
  }

  propagation(logId: LogId, waitMs: number): Promise<Propagation> {
    return this.#parts.propagation.waitUntilAcknowledged(logId, waitMs);
  }

  transfer(to: NodeId | null): Promise<NodeId> {
    return this.#atLeader("cluster.transfer", { to }, () =>
      this.#parts.member.services.raft.transferLeadership(to ?? undefined),
    );
  }

  #checksHere(name: string): ServiceChecks {
    const service = this.#parts.state.service(name);
    if (service === undefined) throw new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", { name });
    return this.#parts.member.services.health.checksOf(service);
  }

  /** Does something here when this node leads, else has the leader do it. */
  async #atLeader<Q, A>(method: PeerCall, question: Q, here: () => A): Promise<A> {
    const { leader } = this.#parts.member.services.raft;
    if (leader === null) throw new DisterError("DISTER_ERR_NO_LEADER");
    if (leader === this.#parts.self.id) return here();
    return this.#parts.json.call<Q, A>(leader, method, question, CALL_MS);
  }
}
