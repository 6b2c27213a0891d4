import type { CoreStatus } from "@dister/raft/internal";
import type { NodeId, RaftMessage } from "@dister/types";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/** The size of messages and the numbers of open files and retained entries are within their limits. */
export class Bounds implements Invariant {
  readonly name = "15-bounds";

  sent({ machine, name }: Process, to: NodeId, message: RaftMessage): void {
    if (message.type !== "append" || message.entries.length < 2) return;
    const bytes = message.entries.reduce((sum, { payload }) => sum + payload.length, 0);
    const allowed = machine.settings.raft.appendBytesMax!;
    if (bytes > allowed) throw new Error(`${name} sent ${bytes} bytes to ${to}, but the limit is ${allowed}`);
  }

  stepped({ machine, model, name }: Process, { lastIndex, firstIndex }: CoreStatus): void {
    const openFiles = machine.disk.files.handlesOpen;
    // A pending batch keeps all of its files open.
    if (model!.isIdle && openFiles > machine.settings.log.openFilesMax! + 6)
      throw new Error(`${name} has ${openFiles} files open`);
    const { checkpointEntries, keepEntries, holdEntries } = machine.settings.compaction;
    const retained = lastIndex - firstIndex + 1;
    // Only applied entries can be compacted. The margin is for snapshots, which delay checkpoints.
    const applied = machine.durablyApplied.index - firstIndex + 1;
    const allowed =
      checkpointEntries + Math.max(keepEntries, holdEntries) + 2 * machine.settings.log.entriesPerFile! + 64;
    if (applied > allowed)
      throw new Error(`${name} retains ${retained} entries, ${applied} of them applied, but the limit is ${allowed}`);
  }
}
