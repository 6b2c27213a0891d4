// What `dister run` tells the library in its program, so that `register()` adds no second instance.

/** The variable that contains a {@link RunInstance} as JSON. */
export const RUN_VARIABLE = "DISTER_RUN";

/** The instance that a process under `dister run` belongs to. */
export interface RunInstance {
  readonly service: string;
  readonly id: string;
  readonly host: string;
  /** Null for a background worker, which does not listen on any port. */
  readonly port: number | null;
}
