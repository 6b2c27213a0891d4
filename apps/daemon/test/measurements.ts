import { until } from "@dister/testing/internal";
import type { Daemon } from "./daemons.ts";

const PROBE = new URL("measuring-probe.ts", import.meta.url).href;

export interface Measurement {
  /** Live objects and buffers. */
  readonly heapMiB: number;
  readonly residentMiBMax: number;
}

/** Environment of a daemon with a limited heap that {@link measure} can read. */
export function measuredEnv(heapMiB: number): Record<string, string> {
  return { NODE_OPTIONS: `--max-old-space-size=${heapMiB} --import=${PROBE}` };
}

/** Collects the garbage first. @throws Error with the last output if the process has ended. */
export function measure(node: Daemon): Promise<Measurement> {
  return askProbe(node, "SIGUSR2");
}

/**
 * Returns the longest time without a timer since the last call. It is CPU time of the main thread, which other programs on the
 * machine do not change.
 * @throws as {@link measure}.
 */
export function takePauseMs(node: Daemon): Promise<number> {
  return askProbe(node, "SIGWINCH");
}

async function askProbe<Result>(node: Daemon, signal: NodeJS.Signals): Promise<Result> {
  const reports = (): string[] => node.output.match(/(?<=^measured ).*(?=\n)/gm) ?? [];
  const count = reports().length;
  node.process.kill(signal);
  await until(
    async () => reports().length > count || hasEnded(node),
    () => node.output,
  );
  if (hasEnded(node)) throw new Error(`the node has ended: ${node.output.slice(-3_000)}`);
  return JSON.parse(reports()[count]!) as Result;
}

export function hasEnded({ process: { exitCode, signalCode } }: Daemon): boolean {
  return (exitCode ?? signalCode) !== null;
}
