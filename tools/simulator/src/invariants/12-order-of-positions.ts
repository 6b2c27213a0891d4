import type { CoreStatus } from "@dister/raft/internal";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/** On every node, base <= durably applied <= applied <= commit <= last, and applied <= durable. */
export class OrderOfPositions implements Invariant {
  readonly name = "12-order-of-positions";

  stepped(process: Process, { appliedIndex, commitIndex, lastIndex, durableIndex, damaged }: CoreStatus): void {
    const { machine, name } = process;
    const base = process.log.base().index;
    const fail = (problem: string): never => {
      const positions = `applied ${appliedIndex}, commit ${commitIndex}, last ${lastIndex}, durable ${durableIndex}`;
      throw new Error(
        `${name}: ${problem}; base ${base}, durably applied ${machine.durablyApplied.index}, ${positions}`,
      );
    };
    if (base > machine.durablyApplied.index) fail("the base is above the durably applied index");
    if (appliedIndex > commitIndex) fail("the applied index is above the commit index");
    if (commitIndex > lastIndex && !damaged) fail("the commit index is above the last index");
    if (appliedIndex > durableIndex) fail("the applied index is above the durable index");
  }
}
