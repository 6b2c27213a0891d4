// The parts of the deep tier, which CONTRIBUTING.md describes. Split a part that takes more than half an hour on two cores.

interface DeepPart {
  readonly name: string;
  readonly include: string[];
  readonly workers: number;
  /** False if the files of a worker share the modules that they load. */
  readonly isolate?: false;
}

export const E2E = "**/*.e2e.test.ts";
export const DEEP = "**/*.deep.test.ts";
/** Quick tests share the modules that they load. The modules of the console read the browser when they load, so they cannot. */
export const CONSOLE = "apps/console/**/*.test.ts";
/** The end-to-end tests that take a sample of their cases. */
const SAMPLED =
  "**/{agent-outage,console,console-deploys,console-keys,fallback,files,hostile-reports,lock-overlap,many-watchers,marker,other-users,signals,user-mistakes,workers,workloads}.e2e.test.ts";

/** A file belongs to the first part that includes it. `nodes` includes all remaining deep files, so no file is left out. */
const DEEP_PARTS: readonly DeepPart[] = [
  // An attack runs alone, because its test asserts that ordinary callers are still served in time.
  { name: "attacks", workers: 1, include: ["**/hostile-*.deep.test.ts"] },
  { name: "proxy", workers: 1, include: ["**/attacks.deep.test.ts"] },
  { name: "simulator", workers: 3, include: [`tools/simulator/${DEEP}`] },
  { name: "outages", workers: 1, include: ["tools/chaos/test/outages.deep.test.ts"] },
  { name: "chaos", workers: 3, include: [`tools/chaos/${DEEP}`] },
  // Each of these files runs several sites under load at once, and has limits on time.
  { name: "rollouts", workers: 1, include: ["tools/e2e/**/{rollouts,versions}.deep.test.ts"] },
  { name: "canaries", workers: 2, include: ["tools/e2e/**/{canaries,skew}.deep.test.ts"] },
  { name: "programs", workers: 3, include: [`tools/e2e/test/programs/${DEEP}`] },
  {
    name: "packages",
    workers: 3,
    include: ["tools/release/**/{application,clone,guide,hosts,next,registry}.deep.test.ts"],
  },
  { name: "systemd", workers: 3, include: [`tools/release/${DEEP}`] },
  { name: "nodes", workers: 3, include: [DEEP] },
  { name: "e2e", workers: 3, include: [SAMPLED, CONSOLE] },
  { name: "unit", workers: 4, include: ["**/!(*.e2e).test.ts"], isolate: false },
];

/** Returns the part with a name, or all parts for an empty name. Each excludes the files of the earlier parts. */
export function deepParts(name = ""): (DeepPart & { exclude: string[] })[] {
  const parts = DEEP_PARTS.map((part, at) => ({
    ...part,
    exclude: DEEP_PARTS.slice(0, at).flatMap(({ include }) => include),
  }));
  const chosen = parts.filter((part) => name === "" || part.name === name);
  if (chosen.length > 0) return chosen;
  throw new Error(`The deep tier has no part "${name}". Choose one of: ${parts.map((part) => part.name).join(", ")}`);
}
