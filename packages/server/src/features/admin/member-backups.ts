import { setImmediate } from "node:timers/promises";
import { SECRET_NODE_FIELDS } from "@dister/model";
import { type BackupFacts, backupStream } from "@dister/store";
import { type Check, DisterError, LIMITS, type LogId, type Service, type SnapshotSource } from "@dister/types";
import type { Backup, Backups, Consistency } from "../../api/api-node.ts";
import type { MemberState } from "../../node/member-state.ts";
import type { NodeComponents } from "../../node/node-components.ts";

const SALT_BYTES = 16;
const SERVICES_PER_TURN = 500;

interface MemberBackupsParts extends Pick<NodeComponents, "state" | "self" | "clock" | "rng"> {
  readonly member: MemberState;
}

/** Backups of the state that a member has applied itself. */
export class MemberBackups implements Backups {
  readonly #parts: MemberBackupsParts;
  readonly #secret: string;
  #underWay = 0;

  /** @param secret - encrypts the secrets of checks; empty: they are left out. */
  constructor(parts: MemberBackupsParts, secret = "") {
    this.#parts = parts;
    this.#secret = secret;
  }

  async open(consistency: Consistency): Promise<Backup> {
    const { gateway } = this.#parts.member.services;
    if (consistency === "linearizable") await gateway.readBarrier();
    // Each holds a moment of the database, behind which its write-ahead log grows.
    if (this.#underWay >= LIMITS.backupsAtOnceMax) {
      throw new DisterError("DISTER_ERR_BUSY", { what: "sending backups", limit: LIMITS.backupsAtOnceMax });
    }
    const { state } = this.#parts;
    let taken!: { logid: LogId; keys: number; services: readonly Service[] };
    const opening = state.snapshot(() => {
      taken = { logid: state.appliedLogId(), keys: state.kvCount(), services: state.services() };
    });
    this.#underWay++;
    const source = await opening.catch((error: unknown) => {
      this.#underWay--;
      throw error;
    });
    const facts = { ...taken, services: taken.services.length, ...this.#facts(await anyHasSecrets(taken.services)) };
    return { logId: facts.logid, bytes: backupStream(source, facts, this.#secret), close: this.#closer(source) };
  }

  #closer(source: SnapshotSource): () => void {
    let closed = false;
    return () => {
      if (!closed) this.#underWay--;
      closed = true;
      source.close();
    };
  }

  #facts(withSecrets: boolean): Omit<BackupFacts, "logid" | "keys" | "services"> {
    const { self, clock, rng } = this.#parts;
    const { group, cluster, id: node, version } = self.info();
    const facts = { group, cluster, node, version, timeMs: clock.wallMs() };
    if (!withSecrets) return { ...facts, secrets: "none" };
    if (this.#secret === "") return { ...facts, secrets: "omitted" };
    return { ...facts, secrets: "encrypted", salt: Buffer.from(rng.bytes(SALT_BYTES)).toString("hex") };
  }
}

async function anyHasSecrets(services: readonly Service[]): Promise<boolean> {
  for (let from = 0; from < services.length; from += SERVICES_PER_TURN) {
    await setImmediate();
    if (services.slice(from, from + SERVICES_PER_TURN).some(hasSecrets)) return true;
  }
  return false;
}

function hasSecrets({ node }: Service): boolean {
  // Not `checksOf`, which takes 20 ms for 10,000 instances.
  const isSecret = (fields: Pick<Check, (typeof SECRET_NODE_FIELDS)[number]>) =>
    SECRET_NODE_FIELDS.some((field) => fields[field] !== undefined);
  return node.some((instance) => isSecret(instance) || instance.checks?.some(isSecret));
}
