// Collects garbage at moments when V8 would not.

import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const MIB = 1024 * 1024;
/** The time between two looks at the buffers, while their size changes and while it does not. */
const LOOK_MS = { busy: 5, idle: 200 };

/**
 * Gives the memory that was needed only to load the program back to the operating system. V8 would keep that memory for as long
 * as the process is idle. The call blocks for a few tens of milliseconds, and the heap can grow again under load.
 */
export function shrinkHeap(): void {
  collector()({ type: "major", execution: "sync", flavor: "last-resort" });
}

/**
 * From now on, collects the young generation of the heap whenever buffers have grown by this many MiB. V8 waits for 64 MiB, and has
 * no setting for that. A proxy would reach that amount of dead buffers again and again, because it creates few other objects.
 */
export function freeDeadBuffers(growthMib: number): void {
  const collect = collector();
  const bufferBytes = (): number => getHeapStatistics().external_memory;
  let last = bufferBytes();
  let lowest = last;
  const look = (): void => {
    const now = bufferBytes();
    setTimeout(look, Math.abs(now - last) >= MIB / 4 ? LOOK_MS.busy : LOOK_MS.idle).unref();
    const hasGrown = now - lowest >= growthMib * MIB;
    if (hasGrown) collect({ type: "minor", execution: "sync" });
    last = hasGrown ? bufferBytes() : now;
    lowest = hasGrown ? last : Math.min(lowest, now);
  };
  look();
}

function collector(): NodeJS.GCFunction {
  setFlagsFromString("--expose-gc");
  return runInNewContext("gc");
}
