// Decides how one path of the setting `shared` becomes a link to the shared directory, without losing data.

/** What is at a shared path, in one release. */
export interface Place {
  /** The directory of the release. */
  readonly release: string;
  readonly path: string;
  /** `shared`: the path leads to the shared directory. `link`: it leads elsewhere. `data`: it is a directory with entries. */
  readonly content: "nothing" | "empty" | "data" | "shared" | "link" | "file";
  /** For a link: where it leads. */
  readonly leadsTo?: string | undefined;
  /** True if a program runs in the release, or ran there last. Files in any other release come from its fetch, or are outdated. */
  readonly isLive: boolean;
}

export interface SharingFacts {
  /** The shared directory. */
  readonly target: { readonly path: string; readonly content: "nothing" | "empty" | "data" };
  /** The release that is about to run. */
  readonly own: Place;
  /** The other live releases. */
  readonly others: readonly Place[];
}

export type SharingPlan =
  /** The shared directory is created if it is missing. */
  | { readonly action: "link" }
  /** `source` becomes the shared directory. `adopt` needs its processes to have stopped, and with `seed` it has none. */
  | { readonly action: "adopt" | "seed"; readonly source: Place }
  | { readonly action: "refuse"; readonly reason: string };

export function planSharing({ target, own, others }: SharingFacts): SharingPlan {
  const places = [own, ...others];
  const file = places.find(({ content }) => content === "file");
  if (file !== undefined)
    return { action: "refuse", reason: `${file.path} is a file, and shared takes only directories` };

  const live = places.filter(({ isLive }) => isLive);
  const [source, second] = live.filter(({ content }) => content === "data");
  const foreign = live.find(({ content, leadsTo }) => content === "link" && leadsTo !== source?.path);
  if (foreign !== undefined) {
    const reason = `${foreign.path} is a link to ${foreign.leadsTo}. To keep that data, make ${target.path} a link to it too`;
    return { action: "refuse", reason };
  }
  if (source === undefined)
    return target.content === "nothing" && own.content === "data"
      ? { action: "seed", source: own }
      : { action: "link" };

  const rival = target.content === "data" ? target : second;
  if (rival === undefined) return { action: "adopt", source };
  const reason = `both ${source.path} and ${rival.path} contain data. Move one of them away, and deploy again`;
  return { action: "refuse", reason };
}
