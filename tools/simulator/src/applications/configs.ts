import type { Config, StandardSchema } from "@dister/client";
import type { KvRecord } from "@dister/types";
import type { Application } from "./application.ts";
import type { KeyChange } from "./history.ts";
import type { Rule } from "./rules.ts";
import type { Workload } from "./workload.ts";
import { textOf, type World } from "./world.ts";

/** One key that is overwritten and deleted, and one that only gets updates. */
const WRITTEN = "config/written";
const UPDATED = "config/updated";
const START_MS = 2_000;

interface Stored {
  readonly number?: number;
  /** The schema does not have it. */
  readonly updates?: readonly number[];
}

const INITIAL: Stored = { number: 0 };
/** No key ever has this value. */
const GUESS = 0.5;
const SCHEMA: StandardSchema<number, Stored> = {
  "~standard": {
    version: 1,
    vendor: "simulator",
    validate(value) {
      const { number } = value as Stored;
      if (number !== undefined && number < 0) throw new Error("the schema has a bug");
      return number === undefined ? { issues: [{ message: "a number" }] } : { value: number };
    },
  },
};

/** Configurations, with valid and bad values for them. */
export class Configs implements Workload {
  readonly #world: World;
  readonly #open = new Map<Config<number, Stored>, { readonly application: Application; readonly key: string }>();
  /** The value of a configuration for each text that its key has had; undefined if no version since its creation was valid. */
  readonly #values = new Map<string | undefined, number | undefined>([[undefined, 0]]);
  /** For each configuration that starts, the values that its key has had meanwhile. */
  readonly #starting = new Map<Set<number | undefined>, string>();
  #count = 0;

  constructor(world: World) {
    this.#world = world;
    world.cluster.listeners.add((event) => {
      if (event.type === "kv" && event.key.startsWith("config/")) this.#changed(event);
    });
  }

  start(application: Application): void {
    const { client, random } = application;
    const number = ++this.#count;
    const own = [...this.#open].filter(([, one]) => one.application === application);
    const [updated] = own.find(([, { key }]) => key === UPDATED) ?? [];
    if (own.length < 3 && random.chance(0.3)) return application.spawn(() => this.#follow(application));
    const write = (): Promise<unknown> => {
      if (updated !== undefined && random.chance(0.3))
        return updated.update(({ updates = [] }) => ({ number, updates: [...updates.slice(-3), number] }));
      if (random.chance(0.1)) return client.kv.delete(WRITTEN);
      // Only this key is always valid. A purge of the other key would erase the version that a start falls back to.
      if (random.chance(0.1)) return client.kv.purge(UPDATED);
      return client.kv.set(
        WRITTEN,
        random.pick([
          `{"number":${number}}`,
          `{"number":${number}}`,
          `{"number":-${number}}`,
          `{"x":${number}}`,
          `{${number}`,
        ]),
      );
    };
    application.spawn(async () => void (await application.await("a change", "config-updates", write())));
  }

  pending(): readonly [Rule, string] | undefined {
    for (const [{ value, stale }, { application, key }] of this.#open) {
      if (!application.host.isAlive || application.isClosing) continue;
      const expected = this.#expected(key);
      if (expected === undefined) continue;
      if (value !== expected)
        return ["config-value", `${application.name} has ${value} for ${key}, expected ${expected}`];
      if (stale) return ["config-start", `${key} of ${application.name} remains stale`];
    }
    return undefined;
  }

  #expected(key: string): number | undefined {
    return this.#values.get(this.#world.cluster.history.state.kv(key)?.value);
  }

  #changed({ key, record, previous }: KeyChange): void {
    if (record !== null) this.#written(key, record, previous);
    for (const [values, ofKey] of this.#starting) if (ofKey === key) values.add(this.#values.get(record?.value));
  }

  #written(key: string, record: KvRecord, previous: KvRecord | null): void {
    const number = /^\{"number":(\d+)/.exec(record.value)?.[1];
    const earlier = previous === null ? undefined : this.#values.get(previous.value);
    this.#values.set(record.value, number === undefined ? earlier : Number(number));
    if (key !== UPDATED) return;
    const [before, after] = [previous?.value ?? "{}", record.value].map(
      (text) => (JSON.parse(text) as Stored).updates ?? [],
    );
    this.#world.count("updates of configurations");
    if (before!.at(-1) !== after!.at(-2))
      this.#world.fail("config-updates", `${record.value} has replaced ${previous?.value}`);
  }

  async #follow(application: Application): Promise<void> {
    const world = this.#world;
    const { client, host, random, name } = application;
    const key = random.pick([WRITTEN, WRITTEN, UPDATED]);
    const startMs = host.runningMs;
    const possible = new Set([this.#expected(key)]);
    const { history } = world.cluster;
    this.#starting.set(possible, key);
    const result = await application.await(
      "config()",
      "config-start",
      client.config(key, SCHEMA, { initial: INITIAL, guess: { number: GUESS } }),
    );
    this.#starting.delete(possible);
    // A bad value in the state of a node costs a second call.
    if (host.runningMs - startMs > 2 * START_MS + 2)
      world.fail("config-start", `config() of ${name} has taken too long`);
    if ("error" in result) return application.isClosing ? undefined : world.fail("config-start", textOf(result.error));
    const config = result.value;
    if (!config.stale && history === world.cluster.history && !possible.has(config.value))
      world.fail(
        "config-value",
        `${name} starts with ${config.value} for ${key}, expected ${[...possible].join(" or ")}`,
      );
    const check = (value: number): void => {
      if (![...this.#values.values()].includes(value)) world.fail("config-value", `${name} has ${value} for ${key}`);
      if (random.chance(0.1)) throw new Error("a bug in a listener");
    };
    world.count("configurations");
    config.onChange(check);
    this.#open.set(config, { application, key });
    await application.sometime();
    this.#open.delete(config);
    config.close();
  }
}
