import type { ServiceConfig } from "./service-schema.ts";

/** An instance that service files define. */
export interface FileInstance {
  /** Names of the files that have a part in it. */
  readonly files: readonly string[];
  /** With this one instance. That of the node has only the checks of the files. */
  readonly service: ServiceConfig;
}

/** What the service files of an agent define. */
export interface FolderContent {
  readonly instances: readonly FileInstance[];
  /** The error of each file that defines nothing, by its name. */
  readonly errors: ReadonlyMap<string, string>;
  /** The fields without an equivalent, by the name of their file. */
  readonly omitted: ReadonlyMap<string, readonly string[]>;
}
