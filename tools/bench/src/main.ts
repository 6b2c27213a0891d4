import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { fill, KINDS, type Kind, load, type Measured, median } from "./load.ts";
import { SocketClient } from "./socket-client.ts";
import { System } from "./systems.ts";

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
  return [name.padEnd(28), ...cells.map((cell) => cell.padStart(9))].join("");
}

async function main(): Promise<void> {
  if (values.help) return console.log(USAGE);
  const { against } = values;
  const checkout =
    against === undefined || ["etcd", "socket", "token", "million"].includes(against) ? undefined : checkOut(against);
  const systems: System[] = [];
  try {
    systems.push(await System.dister("dister"));
    if (against === "etcd") systems.push(await System.etcd());
    if (against === "socket") {
      systems.push(await System.dister("dister by WebSocket", { connect: (port) => SocketClient.connect(port) }));
    }
    if (against === "token") systems.push(await System.withTokens());
    if (against === "million") systems.push(await System.dister("million"));
    if (checkout !== undefined) systems.push(await System.dister(against!, { root: checkout }));
    if (!values.empty)
      for (const system of systems) await fill(system, system.name === "million" ? 1_000_000 : undefined);
    console.log(
      `${"".padEnd(28)}${["ops/s", "p50 ms", "p99 ms", "p99.9", "CPU us", "RSS MiB", "ratio"].map((title) => title.padStart(9)).join("")}`,
    );
    for (const kind of values.kinds.split(",") as Kind[]) {
      for (const connections of values.connections.split(",").map(Number)) await compare(systems, kind, connections);
    }
  } finally {
    for (const system of systems) await system.stop();
    if (checkout !== undefined) {
      execFileSync("git", ["worktree", "remove", "--force", checkout]);
      rmSync(join(checkout, ".."), { recursive: true, force: true });
    }
  }
}

/** Measures the systems in turn, in alternating order, and prints medians. The ratio is that of the rates in one round. */
async function compare(systems: readonly System[], kind: Kind, connections: number): Promise<void> {
  const results = new Map(systems.map((system) => [system, [] as Measured[]]));
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const system of round % 2 === 0 ? systems : systems.toReversed()) {
      results.get(system)!.push(await load(system, kind, connections, Number(values.seconds)));
    }
  }
  const [own] = results.values();
  for (const [system, measured] of results) {
    const ratios = measured.map((one, round) => own![round]!.perSecond / one.perSecond);
    const ratio = measured === own ? "" : median(ratios).toFixed(2);
    console.log(row(`${kind}, ${connections} at once, ${system.name}`, measured, ratio));
  }
}

await main();
