import type { NodesState } from "@dister/model/consul-catalog";
import type { PublicMachine } from "@dister/types/internal";
import { hostOf } from "./host.ts";

/** Finds the machines of a state by their addresses, and by the DNS names above their names. */
export class MachineIndex {
  /** The names of the machines, by the keys of {@link keysOf}. */
  readonly #names = new Map<string, Set<string>>();
  readonly #stopListening: readonly (() => void)[];

  constructor(state: Pick<NodesState, "machines" | "onMachineChange" | "onReset">) {
    const load = (): void => {
      this.#names.clear();
      for (const machine of state.machines()) this.#add(machine);
    };
    load();
    this.#stopListening = [
      state.onReset(load),
      state.onMachineChange(({ machine, previous }) => {
        if (previous !== null) this.#delete(previous);
        if (machine !== null) this.#add(machine);
      }),
    ];
  }

  /** Returns the names of the machines at an address, in no defined order. @param hex - its bytes. */
  at(hex: string): string[] {
    return [...(this.#names.get(`address ${hex}`) ?? [])];
  }

  /** Whether a machine has a DNS name below this one. @param name - in lower case. */
  hasBelow(name: string): boolean {
    return this.#names.has(`below ${name}`);
  }

  stop(): void {
    for (const stop of this.#stopListening) stop();
  }

  #add(machine: PublicMachine): void {
    for (const key of keysOf(machine)) this.#names.getOrInsertComputed(key, () => new Set()).add(machine.name);
  }

  #delete(machine: PublicMachine): void {
    for (const key of keysOf(machine)) {
      const names = this.#names.get(key);
      if (names?.delete(machine.name) && names.size === 0) this.#names.delete(key);
    }
  }
}

function keysOf({ name, address }: PublicMachine): string[] {
  return [`address ${hostOf(address)?.hex}`, ...namesAbove(name).map((above) => `below ${above}`)];
}

/** Returns `b.c` and `c` for `a.B.c`. */
export function namesAbove(name: string): string[] {
  const labels = name.toLowerCase().split(".").slice(1);
  return labels.map((_label, at) => labels.slice(at).join("."));
}
