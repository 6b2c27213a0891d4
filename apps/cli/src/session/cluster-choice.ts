// The one rule that chooses the cluster of a command. See "Which cluster a command uses" in docs/reference/cli.md.

import { usageError } from "../terminal/failure.ts";
import { printable } from "../terminal/table.ts";
import { LOCAL_URL } from "./connection.ts";

/** Everything that can name a cluster. */
export interface ClusterSources {
  readonly ssh?: readonly string[] | undefined;
  readonly api?: readonly string[] | undefined;
  /** The addresses in `DISTER_URL`. */
  readonly variable?: readonly string[] | undefined;
  /** The command's dister.yaml, if it has hosts. `isNamed` is true with `--file`. */
  readonly file?: { readonly name: string; readonly hosts: readonly string[]; readonly isNamed: boolean } | undefined;
  /** What is installed on this machine: the service of the file, or else a node. */
  readonly installed?: "service" | "node" | undefined;
}

export interface ClusterChoice {
  /** The hosts to reach through SSH. Without any, the command calls a node directly, or acts on this machine. */
  readonly hosts: readonly string[];
  /** Names the cluster, and what has chosen it. */
  readonly text: string;
}

/** @throws CommandError if no option chooses, and two sources can mean different clusters. */
export function chooseCluster({ ssh, api, variable, file, installed }: ClusterSources): ClusterChoice {
  if (ssh !== undefined) return { hosts: ssh, text: `${ssh.join(", ")} (from --ssh)` };
  if (api !== undefined) return { hosts: [], text: `${api.join(", ")} (from --api)` };
  // The file is in each clone and each release on the machines of its service. Its hosts are for other computers.
  if (file === undefined || (installed === "service" && !file.isNamed)) {
    const text = variable === undefined ? "the node of this machine" : `${variable.join(", ")} (from DISTER_URL)`;
    return { hosts: [], text };
  }
  const { name, hosts } = file;
  if (variable === undefined && installed === undefined) return { hosts, text: `${hosts.join(", ")} (from ${name})` };
  const rival = variable === undefined ? "this machine belongs to a cluster itself" : "DISTER_URL is set too";
  const options = `--ssh ${hosts.join(",")} or --api ${variable?.join(",") ?? LOCAL_URL}`;
  throw usageError(printable(`${name} names hosts, but ${rival}. Choose the cluster with ${options}`));
}
