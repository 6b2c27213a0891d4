import { parseArgs } from "node:util";
import { checkOut } from "./checkout.ts";
import { alternate, fill, KINDS, type Kind, load, type Measured, median, medianRatio, tableRow } from "./load.ts";
import { requirePrograms } from "./programs.ts";
import { System } from "./systems.ts";

const USAGE = `pnpm bench cluster [--against etcd|token|million|COMMIT] [--kinds ${KINDS.join(",")}] [--connections 1,64,256]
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

async function main(): Promise<void> {
  if (values.help) return console.log(USAGE);
  const { against } = values;
  if (against === "etcd") requirePrograms("etcd");
  using checkout =
    against === undefined || ["etcd", "token", "million"].includes(against) ? undefined : checkOut(against);
  const systems: System[] = [];
  try {
    systems.push(await System.dister("dister"));
    if (against === "etcd") systems.push(await System.etcd());
    if (against === "token") systems.push(await System.withTokens());
    if (against === "million") systems.push(await System.dister("million"));
    if (checkout !== undefined) systems.push(await System.dister(against!, { root: checkout.root }));
    if (!values.empty)
      for (const system of systems) await fill(system, system.name === "million" ? 1_000_000 : undefined);
    console.log(tableRow("", ["ops/s", "p50 ms", "p99 ms", "p99.9", "CPU us", "RSS MiB", "ratio"]));
    for (const kind of values.kinds.split(",") as Kind[]) {
      for (const connections of values.connections.split(",").map(Number)) await compare(systems, kind, connections);
    }
  } finally {
    for (const system of systems) await system.stop();
  }
}

/** Prints medians. The ratio divides a rate by that of the last system. */
async function compare(systems: readonly System[], kind: Kind, connections: number): Promise<void> {
  const seconds = Number(values.seconds);
  const results = await alternate(systems, Number(values.rounds), (system) => load(system, kind, connections, seconds));
  for (const [at, rounds] of results.entries()) {
    const of = (key: keyof Measured, digits = 0): string => median(rounds.map((one) => one[key])).toFixed(digits);
    const cells = [of("perSecond"), of("p50", 2), of("p99", 1), of("p999", 1), of("cpuUs"), of("rssMib")];
    const name = `${kind}, ${connections} at once, ${systems[at]!.name}`;
    console.log(tableRow(name, [...cells, medianRatio(rounds, results.at(-1))]));
  }
}

await main();
