import type { Client, ClientOptions, Watched } from "@dister/client";
import type { Program } from "../own-programs.ts";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import type { Connection } from "./connection.ts";

/** The client settings that one command uses in place of the general defaults. */
export interface CallDefaults {
  /** Time limit of a call in milliseconds, unless `--timeout` sets it. */
  readonly timeout?: number;
  readonly client?: ClientOptions;
  /** If true, the command never goes through SSH. */
  readonly isDirect?: boolean;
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
  /** True if another dister has started this one through SSH. */
  readonly isFromSsh: boolean;
  /** Returns the dister.yaml of the command, if it has one. */
  project(): Promise<Project | undefined>;
  /** Returns the hosts that the command is to reach by SSH. Without any, it uses this machine, or `--api`. */
  hosts(): Promise<readonly string[]>;
  /** Names the cluster of a command that has connected, and what has chosen that cluster. */
  clusterText(): string | undefined;
  /** Whether `--api` or `DISTER_URL` names the node. */
  isNodeNamed(): boolean;
  /** Returns the result of some calls, and closes their client. */
  call<T>(work: (client: Client) => Promise<T>): Promise<T>;
  /** Like `run`, for a command that needs no client. */
  stream(work: () => Promise<number>): Promise<void>;
  /** Runs a read and prints the result. */
  read(work: (connection: Connection) => Promise<Reply>): Promise<void>;
  /** Runs a write and prints the result. */
  write(work: (connection: Connection) => Promise<Reply>): Promise<void>;
  /** Runs work that needs no node, and prints the result. */
  local(work: () => Promise<Reply>): Promise<void>;
  /** Runs a command that prints its output itself, and returns its exit code. */
  run(work: (connection: Connection) => Promise<number>, defaults?: CallDefaults): Promise<void>;
  /** Prints the current state of what is watched, such as a key or a service, and then each change until a signal arrives. */
  follow(watched: Watched, flag: { readonly showValues?: boolean | undefined }): Promise<void>;
  /** Runs a cluster until a signal arrives. */
  up(options: UpOptions): Promise<void>;
  /** Runs a command of `disterd` on a stopped node or a file. */
  daemon(args: readonly string[]): Promise<void>;
  /** Returns the words that start `disterd`. */
  daemonProgram(): Program;
  show(reply: Reply): void;
}

/** The dister.yaml beside which a command runs. */
export interface Project {
  /** The path of the file, or `-` for standard input. */
  readonly path: string;
  readonly text: string;
  readonly service: string | undefined;
  readonly hosts: readonly string[];
  /** Why this file must not be used unasked. It then has neither a service nor hosts. */
  readonly distrust?: string | undefined;
}
