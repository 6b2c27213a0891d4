import { isIP } from "node:net";
import { constants } from "node:os";
import { LIMITS, SERVICE_NAME } from "@dister/types";
import { type Command, InvalidArgumentError, Option } from "commander";
import {
  accumulating,
  DAY_MS,
  durationWithDefault as duration,
  durationOption,
  readInteger,
  readList,
  readNonEmpty,
  readPath,
  readPort,
  repeatable,
} from "../session/arguments.ts";
import { clientName } from "../session/connection.ts";
import { examples } from "../session/help.ts";
import type { CallDefaults, Session } from "../session/session.ts";
import { addInstallOptions } from "../setup/install-options.ts";
import { fixedAddresses, instanceId, type Listen, OWN_ADDRESS, type RunOptions, runRequest } from "./request.ts";

const COUNT_MAX = 256;
const KEEP_MAX = 1_000;
const WEIGHT_MAX = 1_000_000;

/** Adds `run`. */
export function addRun(program: Command, session: Session): void {
  const run = program
    .command("run")
    .description("Keep a program running behind one port, and replace its processes without a failed request")
    .argument("<service>", "Name of the service", readName)
    .argument("[command...]", "Command and its arguments, after --; it must listen at $PORT");
  addProgramOptions(run.optionsGroup("Program:"));
  addReleaseOptions(run.optionsGroup("Releases, with $RELEASE in --cwd:"));
  addProxyOptions(run.optionsGroup("Port:"));
  addCheckOptions(run.optionsGroup("Health check:"));
  addInstanceOptions(run.optionsGroup("Instance in the cluster:"));
  const installer = addInstallOptions(run.optionsGroup("systemd:"), session);
  run
    .addHelpText(
      "after",
      examples(
        "dister run shop --listen 3000 --check /up --count 2 -- node server.js",
        "dister run shop --install --listen 3000 -- npm start",
        "dister run mailer --protocol none -- celery -A tasks worker",
      ),
    )
    .action(async (service: string, command: string[], options: RunOptions) => {
      if (options.uninstall) return installer.uninstall({ ...options, service, instance: instanceId(options.name) });
      const request = runRequest(service, command, options);
      if (options.install) return installer.install({ ...request, addresses: fixedAddresses(request) });
      const { supervise } = await import("./supervise.ts");
      return session.run((connection) => supervise(request, connection, session.io), lasting(service));
    });
}

function addProgramOptions(run: Command): void {
  run
    .option(
      "--env <key>",
      "Key that holds the program's environment; repeat it for layers (default: SERVICE/env)",
      repeatable(readNonEmpty),
    )
    .option("--count <n>", "Number of processes", (text) => readInteger(text, 1, COUNT_MAX), 1)
    .option("--cwd <folder>", "Working directory; a link is resolved once for each version", readPath)
    .option("--exclusive", "Stop the old process before the new one starts, and hold requests meanwhile")
    .option("--stop-signal <signal>", "Signal that asks the program to stop", readSignal, "SIGTERM")
    .addOption(duration("--stop-timeout", "Time between the stop signal and SIGKILL", [30_000, 0, DAY_MS]))
    .option("--pass-token", "Pass the dister token on to the program")
    .option("--state-dir <folder>", "Folder for the saved version (default: ~/.local/state/dister)", readPath);
}

function addReleaseOptions(run: Command): void {
  const readKeep = (text: string): number => readInteger(text, 2, KEEP_MAX);
  run
    .option("--fetch <command>", "Shell command that fills the empty folder of a release", readNonEmpty)
    .addOption(duration("--fetch-timeout", "Time limit of the --fetch command", [600_000, 1_000, DAY_MS]))
    .option("--keep-releases <n>", "Number of deployed releases whose folders are kept", readKeep, 5);
}

function addProxyOptions(run: Command): void {
  const listen = `PORT on loopback, HOST:PORT, or ${OWN_ADDRESS}:PORT (default: a free port at this machine's address)`;
  const drain = "Time that an old process gets to finish its open requests (default: 30s, or 5s if exclusive)";
  run
    .option("--listen <address>", listen, readListen)
    .addOption(
      new Option("--protocol <name>", "Protocol of the program; use none for a worker without a port")
        .choices(["http", "tcp", "none"])
        .default("http"),
    )
    .option("--port <port>", "The fixed port of a program that ignores $PORT; implies --exclusive", readPort)
    .option("--extra-port <name>", "Variable to set to an additional free port; repeatable", repeatable(readVariable))
    .option(
      "--trust-proxy <addresses>",
      "Addresses or ranges whose X-Forwarded-* headers are kept",
      accumulating(readRanges),
    )
    .addOption(durationOption("--drain-timeout", drain, 0, DAY_MS));
}

function addCheckOptions(run: Command): void {
  const [interval, timeout] = ["Time between two checks", "Time limit of one check"];
  run
    .option("--check <path>", "Path that must answer with a status of 2xx; or tcp, or none (default: tcp)", readCheck)
    .option(
      "--check-header <header>",
      "Header to send with the check, such as 'Host: shop.example'",
      repeatable(readHeader),
    )
    .addOption(
      new Option("--check-command <command>", "Check with a shell command, which must exit with 0")
        .argParser(readNonEmpty)
        .conflicts("check"),
    )
    .addOption(durationOption("--check-interval", `${interval} (default: 1s; 10s for a command)`, 100, 60_000))
    .addOption(durationOption("--check-timeout", `${timeout} (default: 5s; 20s for a command)`, 100, 600_000))
    .addOption(duration("--start-timeout", "Time for a new process to pass its check", [60_000, 1_000, DAY_MS]))
    .addOption(
      duration("--hang-timeout", "Replace a process that does not answer its check for this long", [
        30_000,
        1_000,
        DAY_MS,
      ]),
    );
}

function addInstanceOptions(run: Command): void {
  const { leaseTtlMsMin, leaseTtlMsMax, propagationWaitMsMax } = LIMITS;
  run
    .option("--name <name>", "Name that distinguishes a second instance of the service on this machine", readName)
    .option(
      "--host <address>",
      "Address of this machine (default: the address from which it reaches the cluster)",
      readNonEmpty,
    )
    .option("--tag <tags>", "Comma-separated tags", readList)
    .option("--weight <n>", "Weight of each process for balancing", (text) => readInteger(text, 0, WEIGHT_MAX), 100)
    .addOption(
      duration("--min-wait", "Minimum duration of a drain, for callers that use DNS", [1_000, 0, propagationWaitMsMax]),
    )
    .addOption(
      duration("--ttl", "Time until callers stop using an instance that has lost contact with the cluster", [
        15_000,
        leaseTtlMsMin,
        leaseTtlMsMax,
      ]),
    )
    .addOption(new Option("--installed", "Keep the instance listed, as absent, after this command ends").hideHelp());
}

/** Returns the options for a client that keeps retrying through outages, and logs each problem at most once a minute. */
function lasting(service: string): CallDefaults {
  const name = clientName(`run:${service}`);
  return { client: { transport: "websocket", retries: undefined, onError: undefined, name } };
}

/**
 * Validates a name locally. The cluster cannot be relied on to refuse it, because the program also starts while the cluster is
 * unreachable.
 */
function readName(text: string): string {
  if (SERVICE_NAME.test(text) && text.length <= LIMITS.nameCharsMax) return text;
  throw new InvalidArgumentError(`Expected up to ${LIMITS.nameCharsMax} letters, digits and _ . : @ % -.`);
}

function readListen(text: string): Listen {
  const [, ipv6, host = ipv6, port] = /^(?:(?:\[([^\]]+)\]|([\w.-]+)):)?(\d+)$/.exec(text) ?? [];
  if (port !== undefined) return { host: host === "localhost" ? undefined : host, port: readPort(port) };
  throw new InvalidArgumentError(`Expected an address such as 3000, 0.0.0.0:3000, [::1]:3000, or ${OWN_ADDRESS}:3000.`);
}

function readRanges(text: string, before: readonly string[] = []): string[] {
  const isRange = (range: string): boolean => {
    const [, address = "", bits = "0"] = /^([^/]+)(?:\/(\d+))?$/.exec(range) ?? [];
    return isIP(address) !== 0 && Number(bits) <= (isIP(address) === 4 ? 32 : 128);
  };
  const ranges = readList(text);
  if (ranges.every(isRange)) return [...before, ...ranges];
  throw new InvalidArgumentError("Expected IP addresses or ranges, such as 10.0.0.5,10.1.0.0/16.");
}

function readSignal(text: string): NodeJS.Signals {
  const name = `SIG${text.toUpperCase().replace(/^SIG/, "")}`;
  if (name in constants.signals) return name as NodeJS.Signals;
  throw new InvalidArgumentError("Expected the name of a signal, such as SIGINT or QUIT.");
}

function readVariable(text: string): string {
  if (/^[A-Za-z_]\w*$/.test(text) && !["PORT", "HOST"].includes(text)) return text;
  throw new InvalidArgumentError("Expected the name of a variable other than PORT and HOST, such as METRICS_PORT.");
}

function readCheck(text: string): string {
  if (/^(\/(?!\/)[!-~]*|tcp|none)$/.test(text)) return text;
  throw new InvalidArgumentError("Expected a path that starts with /, or tcp, or none.");
}

function readHeader(text: string): string {
  if (/^[\w-]+:[ -~]*$/.test(text)) return text;
  throw new InvalidArgumentError("Expected a name, a colon, and a value, such as 'Host: shop.example'.");
}
