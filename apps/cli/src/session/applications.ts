// What the commands of the cluster need to know about the applications that are deployed to it. The directory `deploy` implements
// this, and program.ts passes it to those commands.

import type { Client, Instance } from "@dister/client";
import type { NodeProblem } from "@dister/types";
import type { Rule } from "@dister/types/internal";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";

export interface Applications {
  /** Returns what an operator must act on, for `status`. @param listed - the problems that the node has listed. */
  readProblems(client: Client, listed: readonly NodeProblem[]): Promise<NodeProblem[]>;
  /** Adds to the reply of a drain whether requests still arrive at the drained instances. */
  withArrivals(reply: Reply, client: Client, drain: Drain): Promise<Reply>;
  /** @throws CommandError if one of these instances belongs to an application, which would register the service again. */
  assertRemovable(service: string, leased: readonly Instance[]): void;
  /** Returns the names of the systemd units that run applications on this machine, without `.service`. */
  unitNames(): string[];
  /** Returns the rules for `--run` and `--deploy` of `token create`. */
  tokenRules(services: { readonly run: readonly string[]; readonly deploy: readonly string[] }): Rule[];
  /** Returns the private keys of these services as one line, for `token create --with-keys`. */
  keyLine(services: readonly string[], env: Io["env"], client: Client): Promise<string>;
}

export interface Drain {
  /** Chooses the instances that the drain was about. */
  readonly isDrained: (instance: InstancePlace) => boolean;
  /** The longest wait for the end of the requests. */
  readonly waitMs: number;
}

export interface InstancePlace {
  readonly service: string;
  readonly id: string;
  /** The address of its machine. */
  readonly address: string | undefined;
}
