import type { Client, ClientOptions, KvRecord, Value, Watched } from "@dister/client";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import type { Connection } from "./connection.ts";

/** The client settings that one command uses in place of the general defaults. */
export interface CallDefaults {
  /** Time limit of a call in milliseconds, unless `--timeout` sets it. */
  readonly timeout?: number;
  readonly client?: ClientOptions;
}

/** The options of `dister up`. */
export interface UpOptions {
  readonly nodes: number;
  readonly data: string;
  readonly basePort: number;
  readonly host: string;
  /** If true, the nodes also serve the Consul API and DNS. The first node uses the usual ports of these protocols. */
  readonly consul?: boolean;
  /** Print the nodes as one JSON document; all other lines then go to standard error. */
  readonly json?: boolean;
}

/** Keys that a command is about to write or delete without a rollout. */
export interface PlainWrite {
  readonly keys?: readonly string[];
  readonly prefixes?: readonly string[];
  /** Set if the command deletes all keys of this owner. */
  readonly owner?: string;
  /** The new value, if the command writes a single key and a rollout could store the value instead. */
  readonly value?: Value | undefined;
  /** The record that the new value is based on. Default: the present record. */
  readonly stored?: KvRecord | undefined;
  readonly message?: string | undefined;
  /** The user does not want to be asked. */
  readonly yes?: boolean | undefined;
}

/**
 * What every command gets from the command line: input and output, the global options, and functions that connect to a node and
 * print results.
 */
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
  /**
   * Warns if a service reads one of the keys, and offers a rollout on a terminal. Every command that writes keys calls this
   * first.
   * @returns the outcome of the rollout, or undefined if the command should go ahead and write.
   */
  beforeWrite(client: Client, write: PlainWrite): Promise<Reply | undefined>;
  /** Runs a command that prints its output itself, and returns its exit code. */
  run(work: (connection: Connection) => Promise<number>, defaults?: CallDefaults): Promise<void>;
  /** Prints the current state of what is watched, such as a key or a service, and then each change until a signal arrives. */
  follow(watched: Watched, flag: { readonly showValues?: boolean | undefined }): Promise<void>;
  /** Runs a cluster until a signal arrives. */
  up(options: UpOptions): Promise<void>;
  /** Runs a command of `disterd` on a stopped node or a file. */
  daemon(args: readonly string[]): Promise<void>;
  /** Returns the path of the script of `disterd`. */
  daemonScript(): string;
  show(reply: Reply): void;
}
