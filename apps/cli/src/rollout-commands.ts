import { hostname } from "node:os";
import { LIMITS, SERVICE_NAME } from "@dister/types";
import { type Command, InvalidArgumentError, type Option } from "commander";
import { durationOption, filled, formatDuration, readInteger, readList, readNonEmpty } from "./arguments.ts";
import { examples } from "./help.ts";
import { abortRollout, type RolloutRequest, rollOut, showRollout } from "./rollout/rollout.ts";
import type { CallDefaults, Session } from "./session.ts";
import type { RunRequest } from "./wrapper/instance-process.ts";
import { runService } from "./wrapper/wrapper.ts";

const DAY_MS = 86_400_000;
const COUNT_MAX = 256;

/** Adds `run`. */
export function addRun(program: Command, session: Session): void {
  const { leaseTtlMsMin, leaseTtlMsMax, checkIntervalMsMin, propagationWaitMsMax } = LIMITS;
  program
    .command("run")
    .description("Run a program as an instance of a service, and replace it without a gap when its environment changes")
    .argument("<service>", "Name of the service", readService)
    .argument("<command...>", "Command and its arguments, after --; it must listen at $PORT")
    .option("--env <key>", "Key with its environment, as dotenv text or JSON", readNonEmpty)
    .option("--check <path>", "Path that must answer with a status of 2xx; or tcp, or none", readCheck, "tcp")
    .option("--count <n>", "Number of processes", (text) => readInteger(text, 1, COUNT_MAX), 1)
    .option("--port <port>", "Fixed port, which leaves a gap at each replacement", (text) =>
      readInteger(text, 1, 65_535),
    )
    .option("--host <address>", "Address for callers (default: that on the route to the cluster)", readNonEmpty)
    .option("--tag <tags>", "Comma-separated tags", readList)
    .option("--weight <n>", "Weight for balancing (default: 100)", (text) => readInteger(text, 0, 1_000_000))
    .addOption(duration("--check-interval", "Time between two checks", [1_000, checkIntervalMsMin, 60_000]))
    .addOption(duration("--start-timeout", "Time for a new process to pass its check", [60_000, 1_000, DAY_MS]))
    .addOption(
      duration("--min-wait", "Least time of a drain, for callers that use DNS", [1_000, 0, propagationWaitMsMax]),
    )
    .addOption(duration("--stop-timeout", "Time between SIGTERM and SIGKILL", [30_000, 0, DAY_MS]))
    .addOption(
      duration("--ttl", "Time until the instances are removed after a crash", [15_000, leaseTtlMsMin, leaseTtlMsMax]),
    )
    .option("--cache-dir <folder>", "Folder for the last environment that has passed (default: ~/.local/state/dister)")
    .addHelpText("after", examples("dister run shop --env shop/env --check /up --count 2 -- node server.js"))
    .action((service: string, command: string[], options: Omit<RunRequest, "service" | "command">) => {
      if (options.port !== undefined && options.count > 1) throw new InvalidArgumentError("--port requires --count 1");
      const request = { service, command, ...options };
      return session.run(
        ({ client, urls }) => runService(client, request, session.io, urls),
        lasting(session, service),
      );
    });
}

/** Adds `rollout`. */
export function addRollout(program: Command, session: Session): void {
  const rollout = program
    .command("rollout")
    .description("Change a key for more and more instances of a service, and undo it if one fails");
  const start = rollout
    .command("start", { isDefault: true })
    .description("Roll out a value; the word start is optional")
    .addArgument(filled("<key>"))
    .requiredOption("--file <file>", "The new value; - for standard input", readNonEmpty)
    .requiredOption("--service <name>", "The service whose instances follow the key", readNonEmpty)
    .option("--no-diff", "Do not print the difference, which can have secrets")
    .addHelpText(
      "after",
      examples("dister rollout start shop/env --file new.env --service shop --verify ./smoke-test"),
    );
  withStages(start).action((key: string, options: RolloutRequest) => runRollout(session, { ...options, key }));
  rollout
    .command("status")
    .description("Show the latest rollout of a service, and what each instance runs")
    .addArgument(filled("<service>"))
    .addHelpText("after", examples("dister rollout status shop"))
    .action((service: string) => session.read(({ client }) => showRollout(client, service)));
  rollout
    .command("abort")
    .description("End the rollout of a service; the instances return to the stored value")
    .addArgument(filled("<service>"))
    .addHelpText("after", examples("dister rollout abort shop"))
    .action((service: string) => session.write(({ client }) => abortRollout(client, service)));
}

/** Adds `service restart`. */
export function addRestart(service: Command, session: Session): void {
  const restart = service
    .command("restart")
    .description("Replace the processes of dister run in stages, for example with new code; stop if one fails")
    .addArgument(filled("<name>"))
    .addHelpText("after", examples("dister service restart shop --soak 10s"));
  withStages(restart).action((name: string, options: RolloutRequest) =>
    runRollout(session, { ...options, service: name }),
  );
}

function withStages(command: Command): Command {
  return command
    .option("--stages <sizes>", "Instances that have the change after each stage (default: 1,50%,100%)", readList)
    .addOption(
      duration("--soak", "Time for which the changed instances must pass after each stage", [30_000, 0, DAY_MS]),
    )
    .option("--verify <command>", "Shell command that must succeed after each soak", readNonEmpty)
    .addOption(duration("--stage-timeout", "Time without progress after which a stage fails", [120_000, 1_000, DAY_MS]))
    .option("-m, --message <text>", "Reason for the change", readNonEmpty)
    .option("--dry-run", "Only print what would happen");
}

function runRollout(session: Session, request: RolloutRequest): Promise<void> {
  const { USER, USERNAME } = session.io.env;
  const client = {
    transport: "websocket",
    retries: undefined,
    name: clientName(USER || USERNAME || "dister"),
  } as const;
  return session.run((connection) => rollOut(connection.client, request, session), { client });
}

/** A client that outlasts outages, and notes each problem at most once a minute. */
function lasting({ io }: Session, service: string): CallDefaults {
  const warn = (message: string): void => void io.stderr.write(`dister: ${message}\n`);
  const name = clientName(`run:${service}`);
  return { client: { transport: "websocket", retries: undefined, onError: undefined, name }, warn };
}

/** What operators see as the one who has started a rollout, or follows a key. */
function clientName(who: string): string {
  return `${who}@${hostname()}`.replace(/[^!-~]/g, "_").slice(0, LIMITS.nameCharsMax);
}

function duration(flag: string, description: string, [defaultMs, minMs, maxMs]: [number, number, number]): Option {
  return durationOption(flag, description, minMs, maxMs).default(defaultMs, formatDuration(defaultMs));
}

/** Before the program starts, and without the cluster. */
function readService(text: string): string {
  if (SERVICE_NAME.test(text) && text.length <= LIMITS.nameCharsMax) return text;
  throw new InvalidArgumentError(`Expected up to ${LIMITS.nameCharsMax} letters, digits and _ . : @ % -.`);
}

function readCheck(text: string): string {
  if (/^(\/(?!\/)[!-~]*|tcp|none)$/.test(text)) return text;
  throw new InvalidArgumentError("Expected a path that starts with /, or tcp, or none.");
}
