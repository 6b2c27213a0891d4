import { setFlagsFromString } from "node:v8";

/**
 * Makes V8 collect garbage sooner, from now on. Under load it would otherwise let the heap grow to several times the data in use.
 * Unlike a limit on the heap, this can never end the process.
 */
export function keepHeapSmall(): void {
  setFlagsFromString("--semi-space-growth-factor=1");
  setFlagsFromString("--heap-growing-percent=25");
  // On a busy machine, the thread that frees dead buffers falls behind.
  setFlagsFromString("--no-concurrent-array-buffer-sweeping");
  // Node.js 24 lets 64 MiB of dead buffers gather, and this returns to the 16 MiB of Node.js 22. Later versions lack the flag.
  if (process.versions.node.startsWith("24.")) setFlagsFromString("--scavenger-max-new-space-capacity-mb=8");
}
