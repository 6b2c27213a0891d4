import type { ServiceConfig } from "./service-schema.ts";

/** An instance that service files define. */
export interface FileInstance {
  /** The names of the files that contribute to this instance. */
  readonly files: readonly string[];
  /** The service, with only this instance. The instance that represents the node itself contains only the checks from the files. */
  readonly service: ServiceConfig;
}

/** What the service files of an agent define. */
export interface FolderContent {
  readonly instances: readonly FileInstance[];
  /** The error of each file that could not be used, by file name. */
  readonly errors: ReadonlyMap<string, string>;
  /** The fields that were ignored because dister has no equivalent, by file name. */
  readonly omitted: ReadonlyMap<string, readonly string[]>;
}
