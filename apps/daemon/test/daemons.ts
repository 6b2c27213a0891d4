import { type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import { Child, type Ended } from "@dister/testing/internal";
import type { ConfigInput } from "@dister/types";
import type { ApiError } from "@dister/types/internal";
import { DaemonGroup } from "../src/testing/daemon-group.ts";
import { daemonCommand } from "../src/testing/test-directory.ts";

export type { Child as Daemon, Ended };

/**
 * Starts `disterd` with nothing but these arguments.
 * @param within - command line of a program that runs it.
 */
export function startDaemon(
  args: readonly string[],
  directory: string,
  env: Record<string, string> = {},
  within: readonly string[] = [],
): Child {
  return new Child([...within, ...daemonCommand(args)], { cwd: directory, env });
}

/** Flags for all nodes, or a function of the name: `node1`, `node2`, … */
type ExtraArgs = readonly string[] | ((name: string) => readonly string[]);

/** The nodes of `startTestCluster` with their processes, flags, and offline commands. */
export class DaemonCluster extends DaemonGroup {
  extraArgs: ExtraArgs = [];

  /** Starts a new cluster of `count` servers. */
  static async start(
    count: number,
    extraArgs: ExtraArgs = [],
    env: Record<string, string> = {},
    config: ConfigInput = {},
  ): Promise<DaemonCluster> {
    const cluster = new DaemonCluster();
    cluster.extraArgs = extraArgs;
    cluster.env = env;
    await cluster.bootstrap(count, () => config);
    return cluster;
  }

  /** Runs an offline command of `disterd` with the configuration of a node. */
  offline(i: number, command: string, ...flags: string[]): Promise<Ended> {
    return this.command(i, [command, ...flags]).ended;
  }

  /** The data directory of a node. */
  dataDirectory(i: number): string {
    return join(this.slots[i]!.directory, "dister.db");
  }

  protected override command(i: number, args: readonly string[]): Child {
    const { extraArgs } = this;
    return super.command(i, [
      ...args,
      ...(typeof extraArgs === "function" ? extraArgs(this.slots[i]!.name) : extraArgs),
    ]);
  }
}

/** A reply. That of an error has the fields of its problem details. */
export interface ApiAnswer extends Partial<ApiError> {
  readonly status: number;
  /** The body of a success: parsed JSON, or else text. Null for an error, and for the status 204. */
  readonly data: unknown;
  /** The reply has the header `x-dister-stale`. */
  readonly isStale?: boolean;
}

/** Sends one request; the status is 0 without a reply. */
export async function api(
  url: string,
  method: string,
  path: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<ApiAnswer> {
  // Not `fetch`, which costs several times as much CPU time.
  const text = body === undefined ? "" : JSON.stringify(body);
  const described = { "content-type": "application/json", "content-length": Buffer.byteLength(text) };
  const all = body === undefined ? headers : { ...described, ...headers };
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = request(`${url}${path}`, { method, headers: all, signal: AbortSignal.timeout(10_000) }, resolve);
      sent.on("error", reject).end(text);
    });
    const status = response.statusCode!;
    const received = await textOf(response);
    const content = response.headers["content-type"]?.includes("json") ? JSON.parse(received) : received;
    if (status >= 400) return { ...content, status, data: null };
    return { status, data: status === 204 ? null : content, isStale: "x-dister-stale" in response.headers };
  } catch (error) {
    return { status: 0, detail: (error as Error).message, data: null };
  }
}

/** Returns the items of a page, and none for an error. */
export function itemsOf<Item>({ data }: ApiAnswer): Item[] {
  return (data as { items: Item[] } | null)?.items ?? [];
}
