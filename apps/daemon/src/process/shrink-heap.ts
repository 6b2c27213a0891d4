import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/**
 * Gives the memory that was needed only to load the program back to the operating system. V8 would keep that memory for as long
 * as the process is idle. The call blocks for a few tens of milliseconds, and the heap can grow again under load.
 */
export function shrinkHeap(): void {
  setFlagsFromString("--expose-gc");
  (runInNewContext("gc") as NodeJS.GCFunction)({ type: "major", execution: "sync", flavor: "last-resort" });
}
