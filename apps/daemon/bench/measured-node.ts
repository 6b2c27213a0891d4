// Runs a node that measures its event loop delay, memory, and CPU time. Started by bench-node.ts with a configuration in JSON.
import { monitorEventLoopDelay } from "node:perf_hooks";
import { createNode } from "@dister/daemon";

/** Measurements since the last `begin`. */
export interface NodeMeasures {
  /** Event loop delay in milliseconds, sampled every millisecond. */
  readonly loopP99Ms: number;
  readonly loopMaxMs: number;
  readonly rssMbAtBegin: number;
  readonly rssMbMax: number;
  readonly cpuSeconds: number;
}

const MIB = 1024 * 1024;
const levels = ["warn", "error"] as const;
const toParent = (line: unknown): void => void process.send?.(line);
const logger = {
  debug: () => {},
  info: (message: string, fields?: object) => toParent({ log: "info", message, fields }),
  ...Object.fromEntries(
    levels.map((level) => [level, (message: string, fields?: object) => toParent({ log: level, message, fields })]),
  ),
  child: () => logger,
} as never;

const config = JSON.parse(process.argv[2]!);
const { url } = await createNode({ ...config, logger });

const loop = monitorEventLoopDelay({ resolution: 1 });
let begun = { cpu: process.cpuUsage(), rss: 0 };
let rssMax = 0;
setInterval(() => {
  rssMax = Math.max(rssMax, process.memoryUsage.rss());
}, 20).unref();

process.on("message", (command: "begin" | "report") => {
  if (command === "begin") {
    loop.enable();
    loop.reset();
    rssMax = process.memoryUsage.rss();
    begun = { cpu: process.cpuUsage(), rss: rssMax };
    return toParent({ begun: true });
  }
  const { user, system } = process.cpuUsage(begun.cpu);
  const measures: NodeMeasures = {
    loopP99Ms: loop.percentile(99) / 1e6,
    loopMaxMs: loop.max / 1e6,
    rssMbAtBegin: begun.rss / MIB,
    rssMbMax: rssMax / MIB,
    cpuSeconds: (user + system) / 1e6,
  };
  toParent({ measures });
});
process.on("disconnect", () => process.exit());
toParent({ url });
