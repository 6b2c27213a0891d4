import type { ClientOptions, Watched } from "@dister/client";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import type { Connection } from "./connection.ts";

/** Defaults of a command that differ from those of others. */
export interface CallDefaults {
  /** Time limit of a call in milliseconds, unless `--timeout` sets it. */
  readonly timeout?: number;
  readonly client?: ClientOptions;
  /** Prints the warnings of a client without `onError`. */
  readonly warn?: (message: string) => void;
}

/** The options of `dister up`. */
export interface UpOptions {
  readonly nodes: number;
  readonly data: string;
  readonly basePort: number;
  readonly host: string;
  /** Also open the Consul API and DNS, the first node on their usual ports. */
  readonly consul?: boolean;
  /** Print the nodes as one JSON document; all other lines then go to standard error. */
  readonly json?: boolean;
}

/** The functions of a run that commands use. */
export interface Session {
  readonly io: Io;
  /** The arguments, without the name of the program. */
  readonly argv: readonly string[];
  /** True with `--json`. */
  readonly json: boolean;
  /** Runs a read and prints the result. */
  read(work: (connection: Connection) => Promise<Reply>): Promise<void>;
  /** Runs a write and prints the result. */
  write(work: (connection: Connection) => Promise<Reply>): Promise<void>;
  /** Runs a command that prints its output itself, and returns its exit code. */
  run(work: (connection: Connection) => Promise<number>, defaults?: CallDefaults): Promise<void>;
  /** Prints the current state of a target, and then each change until a signal arrives. */
  follow(watched: Watched): Promise<void>;
  /** Runs a cluster until a signal arrives. */
  up(options: UpOptions): Promise<void>;
  /** Runs a command of `disterd` on a stopped node or a file. */
  daemon(args: readonly string[]): Promise<void>;
  /** Path of the script of `disterd`, which is downloaded if necessary. */
  daemonScript(): Promise<string>;
  show(reply: Reply): void;
}
