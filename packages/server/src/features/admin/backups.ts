import { SECRET_CHECK_FIELDS, splitSecret } from "@dister/model/services";
import { type BackupFacts, backupStream } from "@dister/store/internal";
import {
  type Clock,
  DisterError,
  LIMITS,
  type Logger,
  type Rng,
  type Service,
  type SnapshotSource,
  type StateMachine,
  type StateReader,
} from "@dister/types";
import type { Check, Consistency } from "@dister/types/internal";
import type { Self } from "../../cluster/identity/self.ts";
import type { MemberState } from "../../cluster/member-state.ts";
import type { Call } from "../../dispatch/call.ts";
import { behindError, knownAge, type Reads } from "../../gateway/reads.ts";

const SALT_BYTES = 16;

interface BackupsParts {
  readonly state: Pick<StateMachine, "snapshot"> & Pick<StateReader, "appliedLogId" | "kvCount" | "services">;
  readonly reads: Pick<Reads, "ready">;
  readonly member: Pick<MemberState, "freshness" | "status">;
  readonly self: Pick<Self, "info">;
  readonly clock: Pick<Clock, "wallMs">;
  readonly rng: Rng;
  readonly logger: Logger;
}

/** Creates backups from the state that this member has applied. */
export class Backups {
  readonly #parts: BackupsParts;
  readonly #secret: string;
  #underWay = 0;

  /** @param secret - the key that encrypts the secrets of checks. If it is empty, backups contain them as they are. */
  constructor(parts: BackupsParts, secret = "") {
    this.#parts = parts;
    this.#secret = secret;
  }

  /**
   * Generates a backup file (packages/store/docs/backup.md) while it is read, and sets the log id of its state on the call.
   * @throws DisterError `DISTER_ERR_BUSY` beyond `LIMITS.backupsAtOnceMax`, and the errors of reads.
   */
  async *stream(consistency: Consistency, call: Pick<Call, "logId">): AsyncGenerator<Uint8Array> {
    const { state, reads, member, logger } = this.#parts;
    await reads.ready(consistency);
    if (consistency === "local" && member.freshness.isBehind) throw behindError();
    // The number is limited because each backup holds a read transaction open, during which SQLite's WAL grows.
    if (this.#underWay >= LIMITS.backupsAtOnceMax) {
      throw new DisterError("DISTER_ERR_BUSY", { what: "sending backups", limit: LIMITS.backupsAtOnceMax });
    }
    let facts!: BackupFacts;
    let source: SnapshotSource | undefined;
    this.#underWay++;
    try {
      source = await state.snapshot(() => {
        const services = state.services();
        const counts = { logId: state.appliedLogId(), keys: state.kvCount(), services: services.length };
        facts = { ...counts, ...this.#facts(services.some(hasSecrets)), ...this.#missing(consistency) };
      });
      call.logId = facts.logId;
      yield* backupStream(source, facts, this.#secret);
      logger.info("backup sent", { logId: facts.logId });
    } catch (error) {
      logger.warn("backup aborted", { logId: call.logId, error });
      throw error;
    } finally {
      this.#underWay--;
      source?.close();
    }
  }

  /**
   * If a backup is taken from an outdated local state, returns the age of that state and the number of log entries that this node
   * has not applied. Otherwise, returns an empty object.
   */
  #missing(consistency: Consistency): Pick<BackupFacts, "stale"> {
    const { freshness, status } = this.#parts.member;
    if (consistency === "linearizable" || !freshness.isStale) return {};
    return { stale: { ...knownAge(freshness), unappliedEntries: status!.lastIndex - status!.appliedIndex } };
  }

  #facts(withSecrets: boolean): Omit<BackupFacts, "logId" | "keys" | "services"> {
    const { self, member, clock, rng } = this.#parts;
    const { group, cluster, id: node, version } = self.info();
    const members = member.status?.membership.members ?? [];
    const addresses = members.map(({ address }) => ({ host: address.host, raftPort: address.ports.raft }));
    const facts = { group, cluster, node, version, addresses, timeMs: clock.wallMs() };
    if (!withSecrets || this.#secret === "") return { ...facts, secrets: "none" };
    return { ...facts, secrets: "encrypted", salt: Buffer.from(rng.bytes(SALT_BYTES)).toString("hex") };
  }
}

function hasSecrets({ instances }: Service): boolean {
  // This avoids `checksOf`, which takes 20 ms for 10,000 instances.
  const isSecret = (fields: Pick<Check, (typeof SECRET_CHECK_FIELDS)[number]>) =>
    SECRET_CHECK_FIELDS.some((field) => splitSecret(field, fields[field]) !== undefined);
  return instances.some((instance) => instance.checks.some(isSecret));
}
