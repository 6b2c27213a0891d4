// Links the directories of the setting `shared` into a release, and adopts the data that a program has written into its own release.

import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { lstat, mkdir, opendir, realpath, rename, rm, rmdir, symlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { syncDirectory } from "@dister/types/internal/system";
import type { ProcessSpec, Program } from "../core/program.ts";
import { isWithin } from "./directory-removal.ts";
import { maskedLines } from "./masking.ts";
import { ignoreMissing, ReleaseDirectory, writeDurably } from "./release-directory.ts";
import type { ReleaseLayout } from "./release-layout.ts";
import type { Releases } from "./releases.ts";
import { listedPaths, sharedListPath, UNSHARED } from "./shared-list.ts";
import { type Place, planSharing, type SharingFacts } from "./shared-plan.ts";

interface SharingParts {
  readonly releases: Pick<Releases, "latestPaths" | "userOf">;
  readonly log: (line: string) => void;
}

/** At the `fetch`, the old processes still run. At a `start` with the strategy `recreate`, they have stopped. */
type Moment = "fetch" | "start";

const POLL_MS = 100;

/**
 * The shared directories, as one version needs them. All changes happen under one lock for all process types.
 *
 * Invariants:
 * 1. Data is moved by one rename, and is never copied or removed.
 * 2. A path is listed in `.dister/shared.paths` before its data moves. Each listed path whose shared directory exists is linked before
 *    any version starts, whatever its settings. So an older version finds the data after a rollback, and after a crash in mid-move.
 * 3. Data moves only while nothing runs in its release. A start holds the lock until its process exists.
 */
export class SharedDirectories {
  readonly #parts: SharingParts;
  readonly #layout: ReleaseLayout;
  readonly #program: Program;
  readonly #variables: ProcessSpec["variables"];

  constructor(parts: SharingParts, layout: ReleaseLayout, { program, variables }: ProcessSpec) {
    this.#variables = variables;
    this.#parts = parts;
    this.#layout = layout;
    this.#program = program;
  }

  /** The paths that the version names, and those that are listed on this machine. A directory precedes those in it. */
  get paths(): string[] {
    return [...new Set([...(this.#program.releases.shared ?? []), ...listedPaths(this.#layout.shared.records)])].sort();
  }

  /**
   * Links the paths after a fetch. If data still has to be adopted, the link leads to its present place, for the release command.
   * @throws Error if the start would fail, so that no process is stopped in vain.
   */
  async prepare(signal: AbortSignal): Promise<void> {
    using _lock = await this.#lock(signal);
    await this.#shareAll("fetch");
  }

  /** Adopts and links what is left, and then calls `start`. @throws Error if that cannot be done safely. */
  async whileLinked<T>(start: () => Promise<T>): Promise<T> {
    const linked = await Promise.all(this.paths.map((path) => this.#isLinked(this.#layout.release.path, path)));
    if (linked.every(Boolean)) return await start();
    using _lock = await this.#lock();
    await this.#shareAll("start");
    return await start();
  }

  async #lock(signal?: AbortSignal): Promise<Disposable> {
    const { shared } = this.#layout;
    if (shared.state !== "unknown")
      throw new Error(`${shared.path} is a release, so it cannot hold shared directories`);
    await mkdir(shared.records, { recursive: true });
    return await shared.lock(signal);
  }

  async #shareAll(moment: Moment): Promise<void> {
    try {
      for (const path of this.paths) await this.#share(path, moment);
    } catch (cause) {
      // A path can contain the value of a variable.
      throw new Error(maskedLines([(cause as Error).message], this.#variables)[0], { cause });
    }
  }

  async #share(path: string, moment: Moment): Promise<void> {
    const facts = await this.#facts(path);
    const { target, own, others } = facts;
    if (!this.#program.releases.shared?.includes(path)) return await this.#follow(facts);
    const plan = planSharing(facts);
    if (plan.action === "refuse") throw new Error(plan.reason);
    const listed = listedPaths(this.#layout.shared.records);
    if (!listed.includes(path))
      await writeDurably(sharedListPath(this.#layout.shared.records), JSON.stringify([...listed, path]));

    if (plan.action === "adopt") {
      await this.#awaitStop(plan.source, moment);
      if (moment === "fetch") return plan.source === own ? undefined : await this.#link(own, plan.source.path);
    }
    const source = plan.action === "link" ? undefined : plan.source;
    if (source === undefined) await mkdir(target.path, { recursive: true });
    else await this.#move(source.path, target.path);
    // The old release comes first, because its program could otherwise begin to write into a directory of its own.
    for (const place of [...others, own])
      await this.#link(place === source ? { ...place, content: "nothing" } : place, target.path);
  }

  /** Links a path that only another version names. This version is the rollback target, so it neither adopts nor refuses. */
  async #follow({ target, own }: SharingFacts): Promise<void> {
    const hasOwnData = own.content === "file" || (own.isLive && (own.content === "data" || own.content === "link"));
    if (target.content !== "nothing" && !hasOwnData) await this.#link(own, target.path);
  }

  /** @throws Error if the processes that use a directory will not stop, or have not stopped in time. */
  async #awaitStop({ release, path }: Place, moment: Moment): Promise<void> {
    const { strategy, drainTimeoutMs, stopTimeoutMs } = this.#program;
    const stopsFirst = strategy === "recreate";
    if (stopsFirst && moment === "fetch") return;
    // The other process types stop at about the same time as this one.
    const endMs = performance.now() + (stopsFirst ? drainTimeoutMs + stopTimeoutMs : 0);
    for (;;) {
      const user = await this.#parts.releases.userOf(new ReleaseDirectory(release));
      if (user === undefined) return;
      const advice = stopsFirst
        ? "End that process, or scale its process type to 0, and deploy again"
        : 'Deploy once with "strategy: recreate" for all process types in dister.yaml, and without count';
      if (performance.now() >= endMs)
        throw new Error(`${path} cannot move to the shared directory while ${user} runs in its release. ${advice}`);
      await delay(POLL_MS);
    }
  }

  async #move(from: string, to: string): Promise<void> {
    await mkdir(dirname(to), { recursive: true });
    await rename(from, to).catch((cause: NodeJS.ErrnoException) => {
      const advice = "Stop the program, move the files yourself, and deploy again";
      throw new Error(`cannot rename ${from} to ${to} (${cause.code}). ${advice}`, { cause });
    });
    for (const path of [to, from]) await syncDirectory(dirname(path));
    this.#parts.log(`moved ${from} to ${to}, where it outlives releases`);
  }

  async #link({ path, content, leadsTo }: Place, target: string): Promise<void> {
    if (content === "shared" || leadsTo === target) return;
    if (content === "data") {
      const aside = `${path}${UNSHARED}${randomUUID().slice(0, 8)}`;
      await rename(path, aside);
      this.#parts.log(`${path} is shared, so the files that this release had there are now in ${aside}`);
    } else if (content === "empty") await rmdir(path);
    // This removes only a link. It fails for a directory that a program has created meanwhile.
    else await rm(path, { force: true });
    await mkdir(dirname(path), { recursive: true });
    await symlink(target, path);
  }

  async #facts(path: string): Promise<SharingFacts> {
    const { release, shared, currentLink } = this.#layout;
    const named = [currentLink, ...this.#parts.releases.latestPaths(release)];
    const live = new Set(await Promise.all(named.map((one) => realpath(one).catch(ignoreMissing))));
    const own = await realpath(release.path);
    const others = [...live].filter((one) => one !== undefined).filter((one) => one !== own);
    const placeIn = async (one: string): Promise<Place> => ({
      ...(await this.#inspect(one, path)),
      isLive: live.has(one),
    });
    const target = join(shared.path, path);
    return {
      target: { path: target, content: await contentOf(target) },
      own: await placeIn(own),
      others: await Promise.all(others.map(placeIn)),
    };
  }

  async #isLinked(release: string, path: string): Promise<boolean> {
    const resolveIn = (directory: string) => realpath(join(directory, path)).catch(ignoreMissing);
    const target = await resolveIn(this.#layout.shared.path);
    return target !== undefined && target === (await resolveIn(release));
  }

  /** @param release - a path without links. @throws Error if a link on the way leads out of the release. */
  async #inspect(release: string, relativePath: string): Promise<Omit<Place, "isLive">> {
    const path = join(release, relativePath);
    if (await this.#isLinked(release, relativePath)) return { release, path, content: "shared" };
    let parent = dirname(path);
    while (!existsSync(parent)) parent = dirname(parent);
    if (!isWithin(await realpath(parent), release))
      throw new Error(`${path} cannot be shared, because ${parent} leads out of the release`);
    const leadsTo = await realpath(path).catch(ignoreMissing);
    if (leadsTo === undefined) return { release, path, content: "nothing" };
    const stats = await lstat(path);
    if (stats.isSymbolicLink()) return { release, path, content: "link", leadsTo };
    return { release, path, content: stats.isDirectory() ? await contentOf(path) : "file" };
  }
}

/** Reads only the first entry, because a directory of uploads can have millions. */
async function contentOf(path: string): Promise<"nothing" | "empty" | "data"> {
  const directory = await opendir(path).catch(ignoreMissing);
  if (directory === undefined) return "nothing";
  try {
    return (await directory.read()) === null ? "empty" : "data";
  } finally {
    await directory.close();
  }
}
