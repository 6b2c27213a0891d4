import type { Site } from "./site.ts";

/** One use of an operation. */
export interface Sample<Call> {
  /** True if the job itself is ten times as large at ten times the size, because of its input or its reply. */
  readonly grows: boolean;
  /** Sets up what one call needs, and returns that call. This is not timed. */
  readonly prepare: (site: Site) => Prepared<Call> | Promise<Prepared<Call>>;
}

export type Prepared<Call> = Call & {
  /** Removes what the call has added, so that the state keeps its size. This is not timed. */
  readonly undo?: (reply: never) => Promise<unknown>;
  /** An empty reply, or one that reports no change, is no failure. */
  readonly mayBeEmpty?: boolean;
};

/** Samples by the name of their operation. A comma and a remark can follow the name. */
export type Samples<Call, Name extends string = string> = {
  readonly [Title in Name | `${Name}, ${string}`]?: Sample<Call>;
};

/** The names of the operations that have no sample, by the reason. */
export type Exclusions<Name extends string = string> = Readonly<Record<string, readonly Name[]>>;

export const fixed = <Call>(prepare: Sample<Call>["prepare"]): Sample<Call> => ({ grows: false, prepare });
export const growing = <Call>(prepare: Sample<Call>["prepare"]): Sample<Call> => ({ grows: true, prepare });

export const nameIn = (title: string): string => title.split(",")[0]!;
