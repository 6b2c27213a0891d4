/**
 * The entry `@dister/daemon/internal`: what both `disterd` and `dister` do with their own process. It can change in any release.
 * Every command of `dister` loads this entry, so it imports nothing of a node.
 */

export { isJournalStream } from "./journal-stream.ts";
export { keepDebuggerClosed } from "./keep-debugger-closed.ts";
export { keepHeapSmall } from "./keep-heap-small.ts";
export { freeDeadBuffers, shrinkHeap } from "./shrink-heap.ts";
