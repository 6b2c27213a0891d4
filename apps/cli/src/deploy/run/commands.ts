import { isIP } from "node:net";
import { PROCESS_SETTINGS, PROCESS_TYPE, PROCESS_TYPE_RULE, RELEASE_SETTINGS } from "@dister/deploy/internal/browser";
import { LIMITS } from "@dister/types";
import { SERVICE_NAME } from "@dister/types/internal";
import { type Command, InvalidArgumentError, Option } from "commander";
import { isRoot } from "../../machine/system.ts";
import {
  accumulating,
  durationWithDefault as duration,
  readInteger,
  readList,
  readNonEmpty,
  readPath,
  readPort,
} from "../../session/arguments.ts";
import { clientName } from "../../session/connection.ts";
import { examples } from "../../session/help.ts";
import type { CallDefaults, Session } from "../../session/session.ts";
import { repeatWithSudo } from "../../ssh/sudo.ts";
import { readService } from "../project/service-argument.ts";
import { addSettings } from "../project/setting-options.ts";
import { addInstallOptions } from "../units/install-options.ts";
import { assertNotInPlaceOfUser } from "../units/installed-units.ts";
import { instanceId, type Listen, OWN_ADDRESS, type RunOptions, runRequest } from "../units/run-request.ts";

const WEIGHT_MAX = 1_000_000;

/** Adds `run`. */
export function addRun(program: Command, session: Session): void {
  const run = program
    .command("run")
    .description("Keep a program running behind one port, and replace its processes without a failed request")
    .argument("<service>", "Name of the service", readService)
    .argument(
      "[command...]",
      "Command and its arguments, after --; it must listen at $PORT (default: the stored command)",
    );
  addMachineOptions(run.optionsGroup("This machine:"));
  addInstanceOptions(run.optionsGroup("Instance in the cluster:"));
  addSettings(run.optionsGroup("Settings, which override those of dister.yaml on this machine:"), {
    ...RELEASE_SETTINGS,
    ...PROCESS_SETTINGS,
  });
  const installer = addInstallOptions(run.optionsGroup("systemd:"), session);
  run
    .addHelpText(
      "after",
      examples(
        "dister run shop --install --user shop --listen 3000",
        "dister run shop --process mailer",
        "dister run shop --listen 3000 --check /up --count 2 -- node server.js",
      ),
    )
    .action(async (service: string, command: string[], options: RunOptions) => {
      if (options.uninstall && session.isFromSsh && !isRoot())
        return session.stream(() => repeatWithSudo("root", session));
      if (options.uninstall) return installer.uninstall({ ...options, service, instance: instanceId(options.name) });
      const request = runRequest(service, command, options);
      if (options.install) return installer.install(request);
      if (!options.installed) assertNotInPlaceOfUser(service);
      const { supervise } = await import("./supervise.ts");
      return session.run((connection) => supervise(request, connection, session.io), lasting(service));
    });
}

function addMachineOptions(run: Command): void {
  const listen = `PORT on loopback, HOST:PORT, or ${OWN_ADDRESS}[:PORT] for other machines (default: a free port on loopback)`;
  run
    .option(
      "--process <types>",
      "The process type to run (default: web); with --install, a list (default: all)",
      readTypes,
    )
    .option("--listen <address>", listen, readListen)
    .option(
      "--trust-proxy <addresses>",
      "Addresses or ranges whose X-Forwarded-* headers are kept",
      accumulating(readRanges),
    )
    .option(
      "--base-dir <directory>",
      "Directory in or below which the stored cwd must lie, and from which a relative one starts",
      readPath,
    )
    .option("--pass-token", "Pass the dister token on to the program")
    .option("--state-dir <directory>", "Directory for the saved versions (default: ~/.local/state/dister)", readPath);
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
  return { client: { transport: "websocket", retries: undefined, onError: undefined, name }, isDirect: true };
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
  if (text === OWN_ADDRESS) return { host: text, port: undefined };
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

export function readTypes(text: string): string[] {
  const types = [...new Set(readList(text))];
  if (types.every((type) => PROCESS_TYPE.test(type))) return types;
  throw new InvalidArgumentError(`Expected a process type: ${PROCESS_TYPE_RULE}.`);
}
