import type { ChangeEvent, LogId } from "@dister/types";
import type { ServiceChange } from "@dister/types/internal";
import type { Process } from "../simulation/process.ts";
import type { Invariant } from "./invariant.ts";

/** Every node reports each change once, in the order of the log, and equal to the other nodes. */
export class ChangeStreams implements Invariant {
  readonly name = "13-change-streams";
  readonly #events: { readonly logId: LogId; readonly text: string }[] = [];
  /** Position in `#events` of the last event of each process; unknown after a start or a snapshot. */
  readonly #positions = new Map<Process, number>();

  streamReset(process: Process): void {
    this.#positions.delete(process);
  }

  ended(process: Process): void {
    this.#positions.delete(process);
  }

  changed(process: Process, event: ChangeEvent): void {
    const text = textOf(event);
    const position = (this.#positions.get(process) ?? this.#positionBefore(event, text)) + 1;
    const expected = this.#events[position];
    if (expected === undefined) {
      const last = this.#events.at(-1)?.logId ?? 0;
      if (event.logId < last) throw new Error(`${process.name} reported ${event.logId} after ${last}`);
      for (let earlier = this.#events.length - 1; this.#events[earlier]?.logId === event.logId; earlier--) {
        if (this.#events[earlier]!.text === text) throw new Error(`${process.name} reported ${text} twice`);
      }
      this.#events.push({ logId: event.logId, text });
    } else if (expected.text !== text) {
      throw new Error(`${process.name} reported ${text}, but another node ${expected.text}`);
    }
    this.#positions.set(process, position);
  }

  /** Position before the first event of a node after a start or a snapshot. */
  #positionBefore(event: ChangeEvent, text: string): number {
    for (let at = this.#events.length - 1; at >= 0; at--) {
      const { logId } = this.#events[at]!;
      if (logId < event.logId) return at;
      if (logId === event.logId && this.#events[at]!.text === text) return at - 1;
    }
    return -1;
  }
}

function textOf(event: ChangeEvent): string {
  if (event.type === "service") return serviceText(event);
  if (event.type === "kv")
    return `${event.logId} ${event.key}=${event.record?.value ?? ""} v${event.record?.version ?? 0}`;
  return JSON.stringify(event);
}

/** The fields of a record are in another order after it was loaded. */
function serviceText({ logId, name, service, instances }: ServiceChange): string {
  const changed = instances.map(({ id, instance }) => {
    if (instance === null) return `${id} removed`;
    const { host, health, mode, definedIndex, statusChangedAtMs, lastResortUntilMs, position } = instance;
    const checks = instance.checkStates.map((check) => check.status);
    return [id, host, health, mode, definedIndex, statusChangedAtMs, lastResortUntilMs, position, checks].join(" ");
  });
  const record = service === null ? ["removed"] : [service.definedIndex, service.modifyIndex];
  return `${logId} service ${name} ${[...record, ...changed].join(", ")}`;
}
