import type { QueueRoom } from "@dister/model";
import type { AccountKey } from "../../dispatch/accounts.ts";

/**
 * The memory of a node for changes whose streams are not read. A caller never has more than remains free, so greedy ones leave
 * room for a modest one. Nothing is refused or displaced: a watch without room depends on the history.
 */
export class QueueRooms {
  readonly #usedBytes = new Map<AccountKey, number>();
  #freeBytes: number;

  constructor(bytesMax: number) {
    this.#freeBytes = bytesMax;
  }

  of(caller: AccountKey): QueueRoom {
    return {
      take: (bytes) => {
        const fits = bytes === 0 || (this.#usedBytes.get(caller) ?? 0) + bytes <= this.#freeBytes - bytes;
        if (fits) this.#add(caller, bytes);
        return fits;
      },
      release: (bytes) => this.#add(caller, -bytes),
    };
  }

  #add(caller: AccountKey, bytes: number): void {
    const usedBytes = (this.#usedBytes.get(caller) ?? 0) + bytes;
    this.#freeBytes -= bytes;
    if (usedBytes === 0) this.#usedBytes.delete(caller);
    else this.#usedBytes.set(caller, usedBytes);
  }
}
