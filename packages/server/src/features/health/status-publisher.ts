import type { Clock, Logger, ServiceInstance, Status, StatusChange, Timer } from "@dister/types";
import type { Gateway } from "../../gateway/gateway.ts";
import { type Instances, type KnownInstance, publishedStatus } from "./instances.ts";
import { nextPart, PART_CHECKS, PART_MS } from "./parts.ts";

/** Time in which decisions are batched, in milliseconds. */
const COALESCE_MS = 20;
/**
 * Time between two attempts for decisions that are not published yet, in milliseconds: damped, or lost with a proposal.
 */
const AGAIN_MS = 100;

/** A status to publish and its reason. */
export interface Decision {
  readonly status: Status;
  /** For the log line. */
  readonly output: string;
  /** The instance is critical but reachable, so that protection does not retain it. */
  readonly reachable?: boolean;
  /** The instance is in use, but a check has a warning. */
  readonly warning?: boolean;
}

export interface PublisherParts {
  readonly gateway: Pick<Gateway, "writeAsLeader">;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly instances: Pick<Instances, "get">;
  /** Current status of an instance by its checks; null while undecided. */
  readonly decide: (known: KnownInstance) => Decision | null;
}

/** A written decision with a possibly unknown outcome. */
interface Written extends Decision {
  readonly definedIndex: number;
}

/**
 * Replicates decisions on the leader: only changes of the published status, at most one per instance and damping
 * window, and simultaneous ones in one write. Lost and damped decisions are evaluated again until they are published or
 * obsolete.
 */
export class StatusPublisher {
  readonly #parts: PublisherParts;
  readonly #dampingMs: number;
  /** Keys of instances to evaluate. */
  readonly #open = new Set<string>();
  /** Last written decision per instance that is not logged yet. */
  readonly #pending = new Map<string, Written>();
  #timer: Timer | null = null;
  #stopped = false;

  constructor(parts: PublisherParts, dampingMs: number) {
    this.#parts = parts;
    this.#dampingMs = dampingMs;
  }

  /** Schedules an evaluation of an instance. */
  schedule(key: string): void {
    this.#open.add(key);
    this.#plan(COALESCE_MS);
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #plan(ms: number, rest?: Iterator<string>): void {
    if (this.#stopped || this.#timer !== null) return;
    this.#timer = this.#parts.clock.setTimer(ms, () => void this.#publish(rest));
  }

  /** A part fits into one entry, even with the longest names. */
  async #publish(rest: Iterator<string> = [...this.#open].values()): Promise<void> {
    const { gateway, logger } = this.#parts;
    const keys = nextPart(rest);
    const changes = this.#due(keys);
    if (changes.length > 0) {
      await gateway.writeAsLeader({ type: "serviceStatus", changes }).catch((error: unknown) => {
        // A failed change starts no damping window, and the next evaluation by this or the next leader repeats it.
        if (!this.#stopped) logger.warn("cannot replicate a status change, retrying", { error });
      });
    }
    this.#timer = null;
    if (keys.length === PART_CHECKS) this.#plan(PART_MS, rest);
    else if (this.#open.size > 0) this.#plan(AGAIN_MS);
  }

  #due(keys: readonly string[]): StatusChange[] {
    const changes: StatusChange[] = [];
    for (const key of keys) {
      const known = this.#parts.instances.get(key);
      if (known === undefined) this.#pending.delete(key);
      else this.#report(known);
      const decision = known === undefined ? null : this.#parts.decide(known);
      if (known === undefined || decision === null || isPublished(decision, known.instance)) {
        this.#open.delete(key);
        continue;
      }
      if (this.#isDamped(known)) continue;
      const { service, instance } = known;
      const { id, definedIndex } = instance;
      const { status, reachable, warning } = decision;
      if (!hasResult(instance, decision)) this.#pending.set(key, { ...decision, definedIndex });
      changes.push({
        service,
        id,
        definedIndex,
        status,
        ...(reachable ? { reachable } : {}),
        ...(warning && { warning }),
      });
    }
    return changes;
  }

  /**
   * The window starts when this node applies a change, whichever leader made it. A redefined instance starts without a
   * window.
   */
  #isDamped({ changedMs }: KnownInstance): boolean {
    return this.#parts.clock.nowMs() - changedMs < this.#dampingMs;
  }

  /** Logs each change once after it is published: a write can fail, or succeed with an unknown outcome. */
  #report({ key, service, instance }: KnownInstance): void {
    const written = this.#pending.get(key);
    if (written === undefined) return;
    const { definedIndex, status, output, warning } = written;
    if (definedIndex === instance.definedIndex && !hasResult(instance, written)) return;
    this.#pending.delete(key);
    if (definedIndex !== instance.definedIndex) return;
    this.#parts.logger.info("instance changed", {
      service,
      instance: instance.id,
      status,
      ...(warning && { warning }),
      output,
    });
  }
}

/**
 * True if the decision is published. Protection can retain an instance that was unreachable when it failed; this must
 * end when it is reachable.
 */
function isPublished(decision: Decision, instance: ServiceInstance): boolean {
  return hasResult(instance, decision) && !(decision.reachable && instance.failedAtMs > 0);
}

function hasResult(instance: ServiceInstance, { status, warning = false }: Decision): boolean {
  return status === publishedStatus(instance) && warning === (instance.warning ?? false);
}
