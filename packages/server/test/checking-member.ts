import { HealthMonitor, type HealthOptions, type HealthParts } from "../src/features/health/health-monitor.ts";
import { LeaderChecks, type LeaderChecksParts } from "../src/leader/checks/leader-checks.ts";
import { Presence, type PresenceParts } from "../src/leader/presence.ts";
import { WhileLeader } from "../src/leader/term.ts";

type Parts = HealthParts &
  PresenceParts &
  Omit<LeaderChecksParts, "health" | "presence"> & { readonly raft: ConstructorParameters<typeof WhileLeader>[0] };

/** The checks of a member, with the leader's part while it leads, but without leases. */
export class CheckingMember extends HealthMonitor {
  readonly #leading: WhileLeader<LeaderChecks>;

  constructor(parts: Parts, options: Partial<HealthOptions>) {
    super(parts, options);
    this.#leading = new WhileLeader(
      parts.raft,
      parts.clock,
      (term) => new LeaderChecks(term, { ...parts, health: this, presence: new Presence(term, parts) }),
    );
  }

  get leaderChecks(): LeaderChecks | undefined {
    return this.#leading.current;
  }

  override statusChanged(): void {
    super.statusChanged();
    this.#leading.statusChanged();
  }

  override start(): void {
    super.start();
    this.#leading.start();
  }

  override stop(): void {
    this.#leading.stop();
    super.stop();
  }
}
