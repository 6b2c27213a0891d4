import { BALANCE_POLICIES, type CheckDefinition, type InstanceDefinition } from "@dister/client";
import { formatDuration } from "@dister/model/text";
import { LIMITS } from "@dister/types";
import { type InstanceMode, joinMeta, splitMeta, splitTags } from "@dister/types/internal";
import { type Command, InvalidArgumentError, Option } from "commander";
import { listSubscribers } from "../kv/subscribers.ts";
import type { Applications } from "../session/applications.ts";
import {
  accumulating,
  durationOption,
  filled,
  readInteger,
  readList,
  readNonEmpty,
  readPort,
  repeatable,
} from "../session/arguments.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import { ADDRESS_CHECKS, addInstance } from "./add-instance.ts";
import { addressesText, type BalanceRequest, balance, type ChoiceText, explainBalance } from "./balance.ts";
import { checksTable } from "./checks-table.ts";
import { type ImportOptions, importConsulServices } from "./consul-import.ts";
import { instanceTable } from "./instance-table.ts";
import { addInstances, noteAcknowledgments, removeInstances, setMode } from "./instances.ts";
import { checkRemoval } from "./removal.ts";
import { serviceTable } from "./service-table.ts";
import { getService, removeServices, replaceServices } from "./services.ts";

/** Default time that `service drain` waits for acknowledgements: long enough for a member to restart. */
const WAIT_MS = 15_000;

/** Adds `service`. */
export function addService(program: Command, session: Session, applications: Applications): void {
  const service = program.command("service").description("Manage services and their instances");
  addReadCommands(service, session);
  addAdd(service, session);
  addRegistration(service, session, applications);
  addDrain(service, session, applications);
  addBalance(service, session);
}

function addReadCommands(service: Command, session: Session): void {
  service
    .command("ls")
    .description("List services with the number of instances in each state")
    .option("--prefix <prefix>", "Only services with this prefix", "")
    .addHelpText("after", examples("dister service ls", "watch -n1 dister service ls"))
    .action(({ prefix }: { prefix: string }) => session.read(({ client }) => serviceTable(client, prefix)));
  service
    .command("get")
    .description("Print the definition of a service and the state of its instances as JSON")
    .addArgument(filled("<name>"))
    .option("--table", "Print a table instead of JSON")
    .addOption(new Option("--subscribers", "List the programs that watch or call the service").conflicts("table"))
    .addHelpText("after", examples("dister service get web --table"))
    .action((name: string, { table, subscribers }: { table?: boolean; subscribers?: boolean }) => {
      if (subscribers === true) return session.read(({ client }) => listSubscribers(client, { service: name }));
      return session.read(({ client }) => (table === true ? instanceTable : getService)(client, name));
    });
  service
    .command("checks")
    .description("Show the check results of each instance, for each member that checks it")
    .addArgument(filled("<name>"))
    .addHelpText("after", examples("dister service checks web"))
    .action((name: string) => session.read(({ client }) => checksTable(client, name)));
}

function addAdd(service: Command, session: Session): void {
  const { checkIntervalMsMin, checkIntervalMsMax } = LIMITS;
  service
    .command("add")
    .alias("register")
    .description("Register one instance, or those of a JSON file; other instances remain")
    .argument("[name]", "Name of the service; without an address, a file with a service or a list of services")
    .argument("[address]", "host:port or [IPv6]:port of the instance", readAddress)
    .option("--id <id>", "Id of the instance (default: its address)", readNonEmpty)
    .option(
      "--check <check>",
      `${ADDRESS_CHECKS.join(", ")}, none, or a path or URL for HTTP (default: tcp)`,
      readCheck,
    )
    .option("--method <method>", "Method of an HTTP check (default: GET)", readNonEmpty)
    .option("--body <text>", "Request body of an HTTP check")
    .option("--redirects <n>", "Redirects that an HTTP check follows, up to 10 (default: 0)", (text) =>
      readInteger(text, 0, 10),
    )
    .option("--tls-skip-verify", "An HTTP check accepts every certificate")
    .addOption(
      durationOption("--interval", "Time between checks (default: 2s)", checkIntervalMsMin, checkIntervalMsMax),
    )
    .option("--weight <n>", "Weight for balancing (default: 100)", (text) => readInteger(text, 0, 1_000_000))
    .option("--tag <tags>", "Comma-separated tags", accumulating(readTags))
    .option("--meta <name=value>", "Comma-separated metadata", accumulating(readMeta))
    .option("--force", "Drop the settings of a registered instance that these options leave out")
    .option("--replace", "With a file: remove instances that are not in it")
    .addHelpText(
      "after",
      examples("dister service add web 10.0.0.5:8080 --check /health --tag v2", "dister service add web.json"),
    )
    .action((name: string | undefined, address: Address | undefined, { replace, ...flags }: AddFlags) => {
      if (address === undefined) {
        const [flag] = Object.keys(flags);
        if (flag !== undefined)
          throw new InvalidArgumentError(
            `--${flag.replaceAll(/[A-Z]/g, "-$&").toLowerCase()} requires a name and an address`,
          );
        return session.write(({ client, write }) => (replace ? replaceServices : addInstances)(client, name, write));
      }
      if (replace) throw new InvalidArgumentError("--replace requires a file");
      const { id, weight, meta, tag: tags, interval: intervalMs, force = false } = flags;
      const checks = checksOfFlags(flags).map((check) => ({ ...check, intervalMs }));
      if (checks.length === 0 && intervalMs !== undefined)
        throw new InvalidArgumentError("--interval cannot be combined with --check none");
      const instance = { ...address, id, weight, meta, checks, tags };
      const request = { name: name!, instance, isCheckGiven: flags.check !== undefined, force };
      return session.write((connection) => addInstance(connection, request, session));
    });
}

interface Address {
  readonly host: string;
  readonly port: number;
}

interface AddFlags
  extends Pick<InstanceDefinition, "id" | "weight" | "meta">,
    Pick<CheckDefinition, "method" | "body" | "redirects"> {
  readonly check?: readonly CheckDefinition[];
  readonly tlsSkipVerify?: boolean;
  readonly interval?: number;
  readonly tag?: readonly string[];
  readonly force?: boolean;
  readonly replace?: boolean;
}

function checksOfFlags({
  check = readCheck("tcp"),
  method,
  body,
  redirects,
  tlsSkipVerify,
}: AddFlags): readonly CheckDefinition[] {
  if ((method ?? body ?? redirects ?? tlsSkipVerify) === undefined) return check;
  if (check[0]?.type === "http")
    return [{ ...check[0], method, body, redirects, verify: tlsSkipVerify ? false : undefined }];
  throw new InvalidArgumentError(
    "--method, --body, --redirects, and --tls-skip-verify require --check with a path or URL",
  );
}

function readAddress(text: string): Address {
  const [, ipv6, host = ipv6, port = ""] = /^(?:\[(.+)\]|([^:]+)):(\d+)$/.exec(text) ?? [];
  if (host === undefined) throw new InvalidArgumentError("Expected host:port or [IPv6]:port.");
  return { host, port: readPort(port) };
}

function readCheck(text: string): readonly CheckDefinition[] {
  if (text === "none") return [];
  if (ADDRESS_CHECKS.includes(text)) return [{ type: text as CheckDefinition["type"] }];
  if (/^(\/|https?:\/\/)/.test(text)) return [{ type: "http", url: text }];
  throw new InvalidArgumentError(`Expected ${ADDRESS_CHECKS.join(", ")}, none, a path, or a URL.`);
}

function addRegistration(service: Command, session: Session, applications: Applications): void {
  service
    .command("import")
    .description(
      "Register the services of a Consul file in JSON or HCL; print their definition and what could not be imported",
    )
    .addArgument(filled("<file>"))
    .option(
      "--address <host>",
      "Address of the machine of the file: for services without one, and for checks of localhost",
    )
    .option("--dry-run", "Only print the definition")
    .addHelpText("after", examples("dister service import /etc/consul.d/web.hcl --address web1.example.com"))
    .action((file: string, options: ImportOptions) =>
      session.write((connection) => importConsulServices(connection, { file, ...options }, session.io)),
    );
  service
    .command("rm")
    .description("Remove services or instances; missing ones are ignored")
    // One argument, so that the id in `service rm NAME ID` is refused, and not taken for a second service.
    .argument("<name>", "Name of a service, or several comma-separated ones", readList)
    .addOption(
      new Option(
        "--instance <id>",
        "Remove only this instance; repeatable. A service without settings is removed with its last instance",
      ).argParser(repeatable(readNonEmpty)),
    )
    .addHelpText("after", examples("dister service rm web", "dister service rm web --instance web-1"))
    .action((names: string[], { instance: ids }: { instance?: readonly string[] }) => {
      if (ids !== undefined && names.length > 1) {
        throw new InvalidArgumentError("--instance requires exactly one service name");
      }
      return session.write(async ({ client, write }) => {
        for (const name of names) await checkRemoval(client, { name, ids }, session.io, applications);
        if (ids === undefined) return await removeServices(client, names, write);
        return await removeInstances(client, { name: names[0]!, ids }, write);
      });
    });
}

export interface WaitFlags {
  readonly wait: number;
  readonly minWait?: number;
}

/** Adds `--wait` and `--min-wait` to a command, such as a drain, that waits until the callers of a service have seen its change. */
export function withWait(command: Command): Command {
  const waitMsMax = LIMITS.propagationWaitMsMax;
  return command
    .addOption(
      durationOption(
        "--wait",
        "Time to wait for all nodes and callers, up to 1m; 0 does not wait",
        0,
        waitMsMax,
      ).default(WAIT_MS, formatDuration(WAIT_MS)),
    )
    .addOption(
      durationOption(
        "--min-wait",
        "Minimum time to wait, for callers that use DNS; part of --wait (default: 1s)",
        0,
        waitMsMax,
      ),
    );
}

interface DrainOptions extends WaitFlags {
  readonly off?: boolean;
  readonly maintenance?: boolean;
}

function addDrain(service: Command, session: Session, applications: Applications): void {
  withWait(service.command("drain"))
    .description("Take an instance out of use, and wait for its callers")
    .addArgument(filled("<name>"))
    .addArgument(filled("<id>"))
    .addOption(new Option("--maintenance", "Set maintenance instead of draining").conflicts("off"))
    .option("--off", "Put the instance back into service")
    .addHelpText("after", examples("dister service drain web web-1", "dister service drain web web-1 --off"))
    .action((name: string, id: string, { wait: waitMs, minWait: minWaitMs, off, maintenance }: DrainOptions) => {
      const mode: InstanceMode = off === true ? "active" : maintenance === true ? "maintenance" : "draining";
      return session.write(async ({ client, write }) => {
        using _note = noteAcknowledgments(session.io, waitMs);
        return await setMode(client, { name, id, mode, waitMs, minWaitMs }, write, applications);
      });
    });
}

interface BalanceFlags extends BalanceRequest {
  readonly explain?: boolean;
}

function addBalance(service: Command, session: Session): void {
  const command = service
    .command("balance")
    .description("Choose a healthy instance of a service, and print its address")
    .addHelpText(
      "after",
      examples("dister service balance web --tag v2", "dister service balance web --policy hash --key user-7"),
    );
  defineBalance(command, session, addressesText);
}

/** Gives `service balance`, or its legacy alias, the arguments and the action. The two differ only in their text. */
export function defineBalance(command: Command, session: Session, textOf: ChoiceText): void {
  command
    .addArgument(filled("<name>"))
    .addOption(new Option("--policy <policy>", "Balancing policy, by default weighted").choices(BALANCE_POLICIES))
    .addOption(new Option("--key <key>", "Key for policy hash: equal keys get the same instance"))
    .option("--tag <tags>", "Only instances with all of these comma-separated tags", accumulating(readTags))
    .option(
      "--meta <name=value>",
      "Only instances with all of these comma-separated values in their meta",
      accumulating(readMeta),
    )
    .option("--prefer <tags>", "Comma-separated tags in order of preference, for policy first", accumulating(readTags))
    .option(
      "--zone <name>",
      "Stay in this zone while it has enough weight, or with '*' in none; by default as PreferZone says",
    )
    .addOption(
      new Option("--count <n>", "Return up to n distinct instances").argParser((text) =>
        readInteger(text, 1, LIMITS.balanceCountMax),
      ),
    )
    .option("--explain", "Show the weight of every instance, or the reason for its exclusion")
    .action((name: string, { explain, ...request }: BalanceFlags) =>
      session.read(({ client }) =>
        explain === true ? explainBalance(client, name, request) : balance(client, name, { ...request, textOf }),
      ),
    );
}

/** Parses one option with comma-separated tags, and adds them to the tags of earlier options. */
function readTags(text: string, earlier: readonly string[] = []): string[] {
  return [...earlier, ...readList(text).flatMap(splitTags)];
}

export function readMeta(text: string, earlier: Readonly<Record<string, string>> = {}): Record<string, string> {
  const meta = splitMeta([joinMeta(earlier), text].filter(Boolean).join(","));
  if (meta === undefined) throw new InvalidArgumentError("Expected name=value, each name once.");
  return meta;
}
