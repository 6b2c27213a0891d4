import type { ServiceInstance, StateReader } from "@dister/types";
import type { ServiceRecord } from "@dister/types/internal";
import { type ItemName, parseName } from "../../peers/subscription-messages.ts";
import { publicInstance, publicMachine, withoutWriters } from "../watches/watch-events.ts";

/** Beyond this many unsent changes of one service, the service is sent whole. */
const CHANGES_MAX = 1_000;

export type ItemState = Pick<StateReader, "kv" | "service" | "instance" | "machine">;
/** Some instances of a service. The list is shared with its change or with the state, so it costs a subscription nothing. */
type Instances = readonly { readonly id: string }[];

/** What a service lacks: the instances in some lists, without those of the first list that lie before `offset`. */
interface Lack {
  readonly lists: Instances[];
  offset: number;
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

  ofInstance(instance: ServiceInstance): string {
    return this.#texts.getOrInsertComputed(instance, () => JSON.stringify([instance.id, publicInstance(instance)]));
  }
}

/**
 * The items of one subscription that have changed since they were last sent. It holds only their names. An item is read from the
 * state when it is sent, so a slow subscriber skips the values in between, and never gets a value that was purged.
 */
export class UnsentItems {
  /** Undefined stands for the whole item. */
  readonly #items = new Map<ItemName, Lack | undefined>();

  get size(): number {
    return this.#items.size;
  }

  get isEmpty(): boolean {
    return this.#items.size === 0;
  }

  /** @param instances - the changed instances of a service that the subscriber has; absent if it needs the whole item. */
  add(item: ItemName, instances?: Instances): void {
    const lack = this.#items.get(item);
    if (instances === undefined || (lack?.lists.length ?? 0) >= CHANGES_MAX) this.#items.set(item, undefined);
    else if (!this.#items.has(item)) this.#items.set(item, { lists: [instances], offset: 0 });
    else lack?.lists.push(instances);
  }

  /** Forgets the items for which `isKept` is false. */
  keepOnly(isKept: (item: ItemName) => boolean): void {
    for (const item of this.#items.keys()) if (!isKept(item)) this.#items.delete(item);
  }

  /** Removes items of about `charsMax` characters, and returns their JSON. A large service is split. */
  take(state: ItemState, texts: RecordTexts, charsMax: number): string[] {
    const taken: string[] = [];
    let chars = 0;
    for (const [item, lack] of this.#items) {
      if (chars >= charsMax) break;
      this.#items.delete(item);
      const { type, name } = parseName(item);
      if (type === "service") taken.push(this.#takeService(name, lack, { state, texts, charsMax: charsMax - chars }));
      else taken.push(JSON.stringify({ type, name, record: recordOf(type, name, state) }));
      chars += taken.at(-1)!.length;
    }
    return taken;
  }

  #takeService(
    name: string,
    given: Lack | undefined,
    { state, texts, charsMax }: { state: ItemState; texts: RecordTexts; charsMax: number },
  ): string {
    const service = state.service(name);
    const head = `{"type":"service","name":${JSON.stringify(name)}`;
    if (service === undefined) return `${head},"record":null,"isWhole":true,"instances":[]}`;
    const lack = given ?? { lists: [service.instances], offset: 0 };
    const instances = new Map<string, string>();
    let chars = 0;
    while (lack.lists.length > 0 && chars < charsMax) {
      const id = lack.lists[0]![lack.offset++]?.id;
      if (id !== undefined && !instances.has(id)) {
        const instance = state.instance({ service: name, id });
        instances.set(id, instance === undefined ? JSON.stringify([id, null]) : texts.ofInstance(instance));
        chars += instances.get(id)!.length;
      }
      if (lack.offset < lack.lists[0]!.length) continue;
      lack.lists.shift();
      lack.offset = 0;
    }
    if (lack.lists.length > 0) this.#items.set(`service ${name}`, lack);
    const list = [...instances.values()].join();
    return `${head},"record":${texts.ofService(service)},"isWhole":${given === undefined},"instances":[${list}]}`;
  }
}

function recordOf(type: "key" | "machine", name: string, state: ItemState): object | null {
  if (type === "key") return state.kv(name) ?? null;
  const machine = state.machine(name);
  return machine === undefined ? null : publicMachine(machine);
}
