import { LIMITS, SERVICE_NAME } from "@dister/types";
import { type Command, InvalidArgumentError } from "commander";
import { DAY_MS, durationWithDefault as duration, readInteger, readList, readNonEmpty } from "../session/arguments.ts";
import { clientName } from "../session/connection.ts";
import { examples } from "../session/help.ts";
import type { CallDefaults, Session } from "../session/session.ts";
import type { RunRequest } from "./instance-process.ts";
import { runService } from "./wrapper.ts";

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

/** A client that outlasts outages, and notes each problem at most once a minute. */
function lasting({ io }: Session, service: string): CallDefaults {
  const warn = (message: string): void => void io.stderr.write(`dister: ${message}\n`);
  const name = clientName(`run:${service}`);
  return { client: { transport: "websocket", retries: undefined, onError: undefined, name }, warn };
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
