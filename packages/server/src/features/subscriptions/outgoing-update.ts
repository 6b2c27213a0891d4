import type { ChangeEvent, LogId, Service, ServiceInstance, StateReader } from "@dister/types";
import type { InstanceChange, ServiceRecord } from "@dister/types/internal";
import { type ItemName, parseName } from "../../peers/subscription-messages.ts";
import { publicInstance, publicMachine, withoutWriters } from "../watches/watch-events.ts";
import type { ChangedInstances, UnsentItems } from "./unsent-items.ts";

export type ItemState = Pick<StateReader, "kv" | "service" | "machine" | "appliedLogId">;

/** What is left to send of a service that exists: the instances in some lists, without those of the first list before `offset`. */
interface ServiceRest {
  readonly service: Service;
  readonly lists: (ChangedInstances | readonly ServiceInstance[])[];
  offset: number;
  isWhole: boolean;
}

/** The JSON of records, which all subscriptions of a server share. The state replaces records, and never modifies them. */
export class RecordTexts {
  readonly #texts = new WeakMap<object, string>();

  ofService(service: ServiceRecord): string {
    return this.#texts.getOrInsertComputed(service, () => {
      const names = Object.keys(service).filter((name) => name !== "instances") as (keyof ServiceRecord)[];
      return JSON.stringify(withoutWriters(Object.fromEntries(names.map((name) => [name, service[name]]))));
    });
  }

  ofInstance(one: InstanceChange | ServiceInstance): string {
    const instance = "instance" in one ? one.instance : one;
    if (instance === null) return JSON.stringify([one.id, null]);
    return this.#texts.getOrInsertComputed(instance, () => JSON.stringify([instance.id, publicInstance(instance)]));
  }
}

/**
 * The unsent items of a subscription as they are at one log id, while they go out in one or more replies. Later changes belong to the
 * next update. So each update ends, even if an item changes faster than the connection can carry it.
 */
export class OutgoingUpdate {
  readonly logId: LogId;
  /** The records are those of the state, and no copies. */
  readonly #items = new Map<ItemName, ServiceRest | { readonly record: object | null }>();
  /** The sizes of what the state has replaced, and only updates keep in memory: for each item, by key or by id of the instance. */
  readonly #replaced = new Map<ItemName, Map<string, number>>();
  #replacedChars = 0;

  constructor(unsent: UnsentItems, state: ItemState) {
    this.logId = state.appliedLogId();
    for (const [item, changes] of unsent.takeAll()) {
      const { type, name } = parseName(item);
      const service = type === "service" ? state.service(name) : undefined;
      this.#items.set(item, service === undefined ? { record: recordOf(item, state) } : restOf(service, changes));
    }
  }

  get size(): number {
    return this.#items.size;
  }

  get replacedChars(): number {
    return this.#replacedChars;
  }

  /** Takes a change that came after the log id. */
  changed(item: ItemName, event: ChangeEvent, texts: RecordTexts): void {
    if (!this.#items.has(item)) return;
    const replaced = this.#replaced.getOrInsertComputed(item, () => new Map());
    // Only the first change replaces a record of this update.
    const count = (name: string, chars: number): void => {
      if (replaced.has(name)) return;
      replaced.set(name, chars);
      this.#replacedChars += chars;
    };
    if (event.type === "kv") count(event.key, event.previous?.value.length ?? 0);
    if (event.type !== "service") return;
    for (const { id, previous } of event.instances) if (previous !== null) count(id, texts.ofInstance(previous).length);
  }

  /** Forgets the items for which `isKept` is false. */
  keepOnly(isKept: (item: ItemName) => boolean): void {
    for (const item of this.#items.keys()) if (!isKept(item)) this.#delete(item);
  }

  /** Removes items of about `charsMax` characters, and returns their JSON. A large service is split. */
  take(texts: RecordTexts, charsMax: number): string[] {
    const taken: string[] = [];
    let chars = 0;
    for (const [item, rest] of this.#items) {
      if (chars >= charsMax) break;
      taken.push("service" in rest ? takePart(rest, texts, charsMax - chars) : textOf(item, rest.record));
      if (!("service" in rest) || rest.lists.length === 0) this.#delete(item);
      chars += taken.at(-1)!.length;
    }
    return taken;
  }

  #delete(item: ItemName): void {
    this.#items.delete(item);
    for (const chars of this.#replaced.get(item)?.values() ?? []) this.#replacedChars -= chars;
    this.#replaced.delete(item);
  }
}

function recordOf(item: ItemName, state: ItemState): object | null {
  const { type, name } = parseName(item);
  if (type === "key") return state.kv(name) ?? null;
  const machine = type === "machine" ? state.machine(name) : undefined;
  return machine === undefined ? null : publicMachine(machine);
}

function textOf(item: ItemName, record: object | null): string {
  const { type, name } = parseName(item);
  return JSON.stringify({ type, name, record, ...(type === "service" && { isWhole: true, instances: [] }) });
}

function restOf(service: Service, changes: ChangedInstances[] | undefined): ServiceRest {
  return { service, lists: changes ?? [service.instances], offset: 0, isWhole: changes === undefined };
}

/** Removes instances of about `charsMax` characters, and returns their item. */
function takePart(rest: ServiceRest, texts: RecordTexts, charsMax: number): string {
  const { service, lists, isWhole } = rest;
  const instances = new Map<string, string>();
  let chars = 0;
  while (lists.length > 0 && chars < charsMax) {
    const one = lists[0]![rest.offset++];
    if (one !== undefined) {
      const text = texts.ofInstance(one);
      chars += text.length - (instances.get(one.id)?.length ?? 0);
      instances.set(one.id, text);
    }
    if (rest.offset < lists[0]!.length) continue;
    lists.shift();
    rest.offset = 0;
  }
  rest.isWhole = false;
  const head = `"type":"service","name":${JSON.stringify(service.name)},"record":${texts.ofService(service)}`;
  return `{${head},"isWhole":${isWhole},"instances":[${[...instances.values()].join()}]}`;
}
