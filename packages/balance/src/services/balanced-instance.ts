import type { BalancingState } from "@dister/types/internal";

/** The fields of an instance that balancing needs. A node reads them from its state, and a client from the events of a watch. */
export interface BalancedInstance extends BalancingState {
  readonly id: string;
  readonly host?: string | undefined;
  readonly port?: string | number | undefined;
  readonly url?: string | undefined;
  /** Set if the instance listens only on loopback: the address of the machine that it runs on. */
  readonly local?: string | undefined;
  readonly installed?: string | true | undefined;
  readonly lease?: string | number | undefined;
  readonly weight: string | number;
  readonly tags?: readonly string[] | undefined;
  readonly meta?: Readonly<Record<string, string>> | undefined;
  readonly start?: "critical" | "passing" | undefined;
}
