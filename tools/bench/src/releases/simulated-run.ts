// One run on a simulated clock: the real rollout, instances, supervisors, and routers, with a cluster in memory.

import { deploy, RolloutError } from "@dister/deploy";
import { SeededRng } from "@dister/testing";
import { type Clock, isDisterError } from "@dister/types";
import { MemoryCluster } from "../../../../packages/deploy/test/memory-cluster.ts";
import { Machine } from "../../../../packages/deploy/test/site.ts";
import { VisitReader } from "../../../../packages/supervisor/src/proxy/visits.ts";
import { cookieName } from "../../../../packages/supervisor/src/routes/cookie.ts";
import { Chance, sharedDraw } from "./chance.ts";
import { EventClock } from "./event-clock.ts";
import { field, HOST, headerOf, PATIENCE_MS, type Request, type Send } from "./messages.ts";
import { type Failure, type Outcome, play, type RunPlan } from "./run.ts";
import { buildRelease, CHECK_PATH, NEW, OLD } from "./shop.ts";
import type { World } from "./shop-process.ts";
import { type ProxyContext, SimulatedExchange } from "./simulated-proxy.ts";
import { SimulatedShop } from "./simulated-shop.ts";

const SERVICE = "shop";
const SETTINGS = { cwd: "/srv/$RELEASE", processes: { web: { command: "server", check: CHECK_PATH } } };
const BOOT_MS = 5_000;
const UNWATCHED_MS = 600_000;
const HOST_FIELD = field("host", HOST);
const CLOSE = field("connection", "close");

export function simulate(plan: RunPlan): Promise<Outcome> {
  const clock = new EventClock();
  const rngOf = (stream: number) => new SeededRng(Math.floor(2 ** 32 * sharedDraw(plan.seed, stream)));
  const site = { clock, rng: rngOf(1), cluster: new MemoryCluster(clock) };
  const chance = new Chance(rngOf(2));
  const world: World = { seed: plan.seed, machineRate: plan.load.rate / plan.load.machines };
  const client = site.cluster.connect();
  const options = { clock, rng: site.rng };
  const machines: Machine[] = [];
  let isDeploying = false;
  // Fewer checks would delay a rollout.
  const maySkipChecks = (): boolean => plan.skipsChecks && !isDeploying;
  const print = (line: string): void => {
    const time = world.deployAtMs === undefined ? "before" : ((clock.wallMs() - world.deployAtMs) / 1_000).toFixed(1);
    console.log(`${time.padStart(8)} ${line}`);
  };

  function addMachine(id: string): ProxyContext {
    const machine = new Machine(site, { id });
    const { launcher, router } = machine;
    const shops = new Map<number | undefined, SimulatedShop>();
    const start = launcher.start.bind(launcher);
    launcher.start = async (launch) => {
      const process = await start(launch);
      const release = buildRelease(process.release!, plan.case);
      shops.set(process.port, new SimulatedShop(process, release, { clock, world, chance, maySkipChecks }));
      return process;
    };
    machines.push(machine);
    const visits = new VisitReader(cookieName(SERVICE), () => false);
    return { clock, router, visits, attempt: (port, request, onEnd) => shops.get(port)!.attempt(request, onEnd) };
  }

  async function deployNew(): Promise<Failure | undefined> {
    world.deployAtMs = clock.wallMs();
    isDeploying = true;
    try {
      await deploy(client, { service: SERVICE, release: NEW }, options);
      return undefined;
    } catch (error) {
      if (!isDisterError(error)) throw error;
      return (error instanceof RolloutError && error.rollout.failure) || { reason: error.message };
    } finally {
      isDeploying = false;
      if (plan.isVerbose) print("the command has ended");
    }
  }

  async function run(): Promise<Outcome> {
    await deploy(client, { service: SERVICE, release: OLD, settings: SETTINGS }, options);
    const proxies = Array.from({ length: plan.load.machines }, (_, at) => addMachine(`vm${at + 1}`));
    await new Promise<void>((resolve) => clock.setTimer(BOOT_MS, resolve));
    const send = roundRobin(clock, proxies);
    return await play(
      { clock, chance, send, client, service: SERVICE, unwatchedMs: UNWATCHED_MS, deploy: deployNew },
      plan,
    );
  }

  const printLogs = (): void => {
    for (const [at, { log }] of machines.entries()) for (const line of log.splice(0)) print(`vm${at + 1}: ${line}`);
  };
  // Every aborted wait of dister makes an exception, whose stack costs a tenth of the run.
  const { stackTraceLimit } = Error;
  if (!plan.isVerbose) Error.stackTraceLimit = 0;
  return clock
    .run(run(), plan.isVerbose ? printLogs : undefined)
    .finally(() => (Error.stackTraceLimit = stackTraceLimit));
}

/** Does what the nginx of a real run does. */
function roundRobin(clock: Clock, proxies: readonly ProxyContext[]): Send {
  let turn = 0;
  return (address, request, onReply) => {
    const patience = clock.setTimer(PATIENCE_MS, () => {
      exchange.abandon();
      onReply(undefined);
    });
    const exchange = new SimulatedExchange(proxies[turn++ % proxies.length]!, forwarded(address, request), (reply) => {
      patience.cancel();
      onReply(reply);
    });
    exchange.submit();
  };
}

function forwarded(address: string, request: Request) {
  const { method, target, body } = request;
  const claimed = headerOf(request, "x-forwarded-for");
  const fields = [
    HOST_FIELD,
    field("x-forwarded-for", claimed === undefined ? address : `${claimed}, ${address}`),
    CLOSE,
  ];
  if (body !== "") fields.push(field("content-length", String(body.length)));
  for (const one of request.fields) if (one.key !== "x-forwarded-for") fields.push(one);
  return { method, target, fields, body, isHttp10: true, framing: body.length };
}
