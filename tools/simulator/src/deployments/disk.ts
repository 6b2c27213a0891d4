import { type Order, parseRunState, type RunState, type StateDisk } from "@dister/deploy/internal/instance";
import type { Application } from "../applications/application.ts";
import type { World } from "../applications/world.ts";

/** What one `dister run` has on the disk of its machine. */
export class Disk {
  /** The releases that were fetched. */
  readonly releases = new Set<string | undefined>();
  /** The order of a local rollback. */
  order: Order | undefined;
  /** No state can be written before this time. */
  fullUntilMs = 0;
  readonly #world: World;
  #text = "{}";

  constructor(world: World) {
    this.#world = world;
  }

  get state(): RunState {
    const state = parseRunState(this.#text);
    if (state === undefined) this.#world.fail("saved-state", `a saved state cannot be read: ${this.#text}`);
    return state ?? {};
  }

  /**
   * Returns the disk as one process uses it. A write that a crash interrupts has no effect.
   * @param onWrite - is called when a write begins, and returns what to call if it succeeds.
   */
  openFor({ host, random }: Application, onWrite: () => () => void): StateDisk {
    return {
      write: async (text) => {
        const onWritten = onWrite();
        await host.sleep(random.between(1, 30));
        if (this.#world.nowMs < this.fullUntilMs) {
          this.#world.count("failed saves");
          throw new Error("no space left on device");
        }
        this.#text = text;
        onWritten();
      },
      readOrder: async () => {
        await host.sleep(1);
        return this.order;
      },
      removeOrder: async (id) => {
        await host.sleep(1);
        if (this.order?.id === id) this.order = undefined;
      },
    };
  }
}
