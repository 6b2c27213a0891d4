// Runs in its own namespaces and prints, as JSON, which nodes reach each other while links are cut. Prints nothing without namespaces.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { between, type Direction, type LinkFault, Links } from "../src/network/link.ts";
import { NamespaceNetwork } from "../src/network/namespaces.ts";
import { PORTS } from "../src/network/peer-network.ts";
import { isInSandbox, runInSandbox } from "../src/sandbox.ts";

const PORT = PORTS.repl;
/** Time limit for a reply on a link without delay. */
const TIMEOUT_MS = 1_500;

const ECHO = (host: string): string =>
  `require("net").createServer((s) => s.on("error", () => {}).pipe(s)).listen(${PORT}, "${host}", () => console.log("up"))`;
const TRY = (host: string, bytes: number): string => `
  const s = require("net").connect(${PORT}, "${host}", () => s.write("x".repeat(${bytes})));
  const print = (result) => { console.log(result); process.exit(); };
  s.setTimeout(${TIMEOUT_MS}, () => print("silence")).on("data", () => print("through")).on("error", (e) => print(e.code));`;

async function reachability(): Promise<Record<string, Record<string, string>>> {
  const links = new Links();
  const network = await NamespaceNetwork.open({ size: 3, links });
  const start = (node: number, program: string): ChildProcess => {
    const [command, ...args] = [...network.commandBefore(node), process.execPath, "-e", program];
    return spawn(command!, args, { stdio: ["ignore", "pipe", "inherit"] });
  };
  const servers = [0, 1, 2].map((node) => start(node, ECHO(network.real(node))));
  await Promise.all(servers.map((server) => once(server.stdout!, "data")));
  const reach = async (from: number, to: number, bytes: number): Promise<string> => {
    const [output] = (await once(start(from, TRY(network.real(to), bytes)).stdout!, "data")) as [Buffer];
    return String(output).trim();
  };
  const during = async (
    cut: readonly Direction[],
    fault: LinkFault = { cut: true },
    bytes = 1,
  ): Promise<Record<string, string>> => {
    const undo = links.add(cut, fault);
    const pairs = [0, 1, 2].flatMap((from) => [0, 1, 2].filter((to) => to !== from).map((to) => [from, to] as const));
    const found = await Promise.all(
      pairs.map(async ([from, to]) => [`${from} ${to}`, await reach(from, to, bytes)] as const),
    );
    undo();
    return Object.fromEntries(found);
  };
  const result = {
    nothing: await during([]),
    pair: await during(between([0], [1])),
    oneWay: await during([{ from: 2, to: 0 }]),
    ...(network.canFilter && {
      port: await during([{ from: 2, to: 0 }], { cut: true, port: PORT }),
      large: await during([{ from: 2, to: 0 }], { packetBytesMax: 1_400 }, 4_096),
      small: await during([{ from: 2, to: 0 }], { packetBytesMax: 1_400 }, 1_000),
      otherPort: await during([{ from: 2, to: 0 }], { cut: true, port: PORTS.raft }),
    }),
    healed: await during([], {}, 4_096),
  };
  for (const server of servers) server.kill("SIGKILL");
  await network.close();
  return result;
}

const code = await runInSandbox({ ownNetwork: true });
if (code === undefined && isInSandbox()) console.log(JSON.stringify(await reachability()));
process.exit(code ?? 0);
