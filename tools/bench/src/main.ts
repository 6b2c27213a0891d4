import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { LibraryClients } from "./library-clients.ts";
import { fill, KINDS, type Kind, load, type Measured, median } from "./load.ts";
import { System, type Target } from "./systems.ts";

const USAGE = `pnpm bench:cluster [--against etcd|socket|token|million|COMMIT] [--kinds ${KINDS.join(",")}] [--connections 1,64,256]
                   [--rounds 5] [--seconds 3] [--empty]`;

const { values } = parseArgs({
  options: {
    against: { type: "string" },
    kinds: { type: "string", default: KINDS.join(",") },
    connections: { type: "string", default: "1,64,256" },
    rounds: { type: "string", default: "5" },
    seconds: { type: "string", default: "3" },
    empty: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});

const NAME_CHARS = 44;

/** Checks out a commit next to this one and installs its packages. */
function checkOut(commit: string): string {
  const folder = join(mkdtempSync(join(tmpdir(), "dister-bench-")), "checkout");
  execFileSync("git", ["worktree", "add", "--detach", folder, commit], { stdio: "ignore" });
  execFileSync("pnpm", ["install", "--frozen-lockfile"], { cwd: folder, stdio: "ignore" });
  return folder;
}

function row(name: string, results: readonly Measured[], ratio = ""): string {
  const of = (key: keyof Measured, digits = 0): string => median(results.map((one) => one[key])).toFixed(digits);
  const cells = [of("perSecond"), of("p50", 2), of("p99", 1), of("p999", 1), of("cpuUs"), of("rssMib"), ratio];
  return [name.padEnd(NAME_CHARS), ...cells.map((cell) => cell.padStart(9))].join("");
}

async function main(): Promise<void> {
  if (values.help) return console.log(USAGE);
  const { against } = values;
  const checkout =
    against === undefined || ["etcd", "socket", "token", "million"].includes(against) ? undefined : checkOut(against);
  const systems: System[] = [];
  const library = new LibraryClients();
  try {
    systems.push(await System.dister("dister"));
    if (against === "etcd") systems.push(await System.etcd());
    if (against === "token") systems.push(await System.withTokens());
    if (against === "million") systems.push(await System.dister("million"));
    if (checkout !== undefined) systems.push(await System.dister(against!, { root: checkout }));
    if (!values.empty)
      for (const system of systems) await fill(system, system.name === "million" ? 1_000_000 : undefined);
    const targets: Target[] = [...systems];
    if (against === "etcd" || against === "socket") {
      targets.unshift(systems[0]!.through("dister by WebSocket", (port) => library.connect(port)));
      // Compiles the code of the client, as the fill does for the others.
      await load(targets[0]!, "put", 64, Number(values.seconds));
    }
    console.log(
      `${"".padEnd(NAME_CHARS)}${["ops/s", "p50 ms", "p99 ms", "p99.9", "CPU us", "RSS MiB", "ratio"].map((title) => title.padStart(9)).join("")}`,
    );
    for (const kind of values.kinds.split(",") as Kind[]) {
      for (const connections of values.connections.split(",").map(Number)) await compare(targets, kind, connections);
    }
  } finally {
    library.close();
    for (const system of systems) await system.stop();
    if (checkout !== undefined) {
      execFileSync("git", ["worktree", "remove", "--force", checkout]);
      rmSync(join(checkout, ".."), { recursive: true, force: true });
    }
  }
}

/**
 * Measures the targets in turn, in alternating order, and prints medians. The ratio divides a rate by that of the last target
 * in the same round.
 */
async function compare(targets: readonly Target[], kind: Kind, connections: number): Promise<void> {
  const results = new Map(targets.map((target) => [target, [] as Measured[]]));
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const target of round % 2 === 0 ? targets : targets.toReversed()) {
      results.get(target)!.push(await load(target, kind, connections, Number(values.seconds)));
    }
  }
  const baseline = results.get(targets.at(-1)!)!;
  for (const [target, measured] of results) {
    const ratios = measured.map((one, round) => one.perSecond / baseline[round]!.perSecond);
    const ratio = measured === baseline ? "" : median(ratios).toFixed(2);
    console.log(row(`${kind}, ${connections} at once, ${target.name}`, measured, ratio));
  }
}

await main();
