import type { FileSystem, Logger } from "@dister/types";
import type { LogIdentity } from "../format/file-header.ts";
import type { LogTuning } from "./options.ts";

/** The dependencies and settings that all parts of one open log share. */
export interface LogContext {
  readonly fileSystem: FileSystem;
  readonly logger: Logger;
  readonly directory: string;
  readonly identity: LogIdentity;
  readonly tuning: LogTuning;
  /** False if a log that may have lost acknowledged entries must not be opened. */
  readonly canRepair: boolean;
}
