import type { Client, ModeResult, WriteOptions } from "@dister/client";
import { formatDuration } from "@dister/model/text";
import type { InstanceMode } from "@dister/types/internal";
import type { Applications, InstancePlace } from "../session/applications.ts";
import { EXIT } from "../terminal/exit-code.ts";
import type { Io } from "../terminal/io.ts";
import { done, type Reply, removed } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";
import { noteWait } from "../terminal/waiting.ts";
import { servicesIn } from "./services.ts";

/** Registers the instances of a file; other instances of these services remain. */
export async function addInstances(client: Client, path: string | undefined, options: WriteOptions): Promise<Reply> {
  return done(await client.services.register(await servicesIn(path), options));
}

export async function removeInstances(
  client: Client,
  { name, ids }: { readonly name: string; readonly ids: readonly string[] },
  options: WriteOptions,
): Promise<Reply> {
  const instances = [...new Set(ids)].map((id) => ({ name, id }));
  return removed(await client.services.removeInstances(instances, options), instances.length);
}

/** An operator's request to change the mode of one instance. */
export interface SetModeRequest {
  readonly name: string;
  readonly id: string;
  readonly mode: InstanceMode;
  /** Milliseconds to wait until all nodes, and all programs that call the service, have acknowledged the new mode. */
  readonly waitMs: number;
  readonly minWaitMs?: number | undefined;
}

/**
 * Sets the mode of an instance, such as `draining`. The exit code is `EXIT.notPropagated` if a node, or a program that calls the
 * service, did not acknowledge the new mode in time.
 */
export async function setMode(
  client: Client,
  request: SetModeRequest,
  options: WriteOptions,
  applications: Applications,
): Promise<Reply> {
  const { name, id, mode, waitMs, minWaitMs } = request;
  const result = await client.services.setMode({ name, id, mode }, { ...options, waitMs, minWaitMs });
  const fact = `${id} of ${name} ${result.changed === 0 ? "was already" : "is"} ${MODE_WORDS[mode]}`;
  const reply = propagatedReply(fact, result, waitMs);
  const isDrained = (one: InstancePlace) => one.id === id && one.service === name;
  return mode === "active" ? reply : await applications.withArrivals(reply, client, { isDrained, waitMs });
}

/** Says on a terminal that a change of mode, such as a drain, is waiting to be acknowledged. */
export function noteAcknowledgments(io: Io, waitMs: number): Disposable | undefined {
  if (waitMs === 0) return undefined;
  return noteWait(io, `all nodes and callers to acknowledge the change, up to ${formatDuration(waitMs)}`);
}

/**
 * Builds the output for a change of mode, such as a drain. It says whether the nodes and the programs that call the service have
 * acknowledged the change.
 */
export function propagatedReply(fact: string, result: ModeResult, waitMs: number): Reply {
  const { pending = [], omitted = 0 } = result.propagation ?? {};
  return {
    data: result,
    text: printable(modeText(fact, result, waitMs)),
    ...(pending.length + omitted === 0 ? {} : { exitCode: EXIT.notPropagated }),
  };
}

/** How many pending callers the text output names; `--json` shows more. */
const PENDING_SHOWN = 10;

const MODE_WORDS: Readonly<Record<InstanceMode, string>> = {
  active: "back in service, subject to health checks",
  draining: "draining",
  maintenance: "in maintenance",
};

function modeText(fact: string, { propagation }: ModeResult, waitMs: number): string {
  if (propagation === undefined) return fact;
  const { acknowledged, pending, omitted = 0 } = propagation;
  const count = `acknowledged by ${acknowledged} of ${acknowledged + pending.length + omitted} nodes and callers`;
  const shown = pending.slice(0, PENDING_SHOWN);
  const others = pending.length + omitted - shown.length;
  const names = [...shown, ...(others > 0 ? [`${others} more`] : [])].join(", ");
  return `${fact} (${count}${names === "" ? "" : `; pending after ${formatDuration(waitMs)}: ${names}`})`;
}
