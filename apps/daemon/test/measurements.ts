import { type Daemon, until } from "./daemons.ts";

const PROBE = new URL("measuring-probe.ts", import.meta.url).href;

export interface Measurement {
  /** Live objects and buffers. */
  readonly heapMiB: number;
  readonly residentMiBMax: number;
  /**
   * Longest time without a timer since the last measurement. It is CPU time of the main thread, which other programs on the
   * machine do not change.
   */
  readonly pauseMsMax: number;
}

/** Environment of a daemon with a limited heap that {@link measure} can read. */
export function measuredEnv(heapMiB: number): Record<string, string> {
  return { NODE_OPTIONS: `--max-old-space-size=${heapMiB} --import=${PROBE}` };
}

/** @throws Error with the last output if the process has ended. */
export async function measure(node: Daemon): Promise<Measurement> {
  const reports = (): string[] => node.output.match(/(?<=^measured ).*(?=\n)/gm) ?? [];
  const count = reports().length;
  node.process.kill("SIGUSR2");
  await until(
    async () => reports().length > count || hasEnded(node),
    () => node.output,
  );
  if (hasEnded(node)) throw new Error(`the node has ended: ${node.output.slice(-3_000)}`);
  return JSON.parse(reports()[count]!) as Measurement;
}

export function hasEnded({ process: { exitCode, signalCode } }: Daemon): boolean {
  return (exitCode ?? signalCode) !== null;
}
