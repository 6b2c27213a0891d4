import type { ServiceSpec } from "./service-schema.ts";

/** An instance that service files define. */
export interface FileInstance {
  /** The names of the files that contribute to this instance. */
  readonly files: readonly string[];
  /**
   * The definition of the service, with only this instance in its list. Checks that belong to no service are collected in a
   * special instance that stands for the node, and that contains only those checks.
   */
  readonly service: ServiceSpec;
  /** The `ttl` checks that do not start as critical. Each gets this report when it is new, as in Consul. */
  readonly firstReports?: readonly { readonly check: string; readonly status: "passing" | "warning" }[];
}

/** What the service files of an agent define. */
export interface DirectoryContent {
  readonly instances: readonly FileInstance[];
  /** The error of each file that could not be used, by file name. */
  readonly errors: ReadonlyMap<string, string>;
  /** The fields that were ignored because dister has no equivalent, by file name. */
  readonly omitted: ReadonlyMap<string, readonly string[]>;
}

/** What the service files of an agent say about its machine. */
export interface DirectoryMeta {
  readonly values: Readonly<Record<string, string>>;
  /** Why the metadata of a file is invalid, by file name. The services of such a file still count. */
  readonly errors: ReadonlyMap<string, string>;
  /** False if a file could not be read, or has invalid metadata. A name that is missing in `values` may then be in that file. */
  readonly isComplete: boolean;
}
