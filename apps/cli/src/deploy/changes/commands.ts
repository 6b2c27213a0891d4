// The commands that change an application, or show it.

import { CHANGE_SETTINGS, PROCESS_SETTINGS, PROCESS_TYPE, readSetting } from "@dister/deploy/internal/browser";
import { WEB } from "@dister/model/deploys";
import { variableProblem } from "@dister/model/environment";
import { commandLine } from "@dister/model/text";
import { type Command, InvalidArgumentError, Option } from "commander";
import { SHOW_VALUES } from "../../kv/hidden.ts";
import { readInteger, readNonEmpty, readPath, repeatable } from "../../session/arguments.ts";
import type { GlobalOptions } from "../../session/connection.ts";
import { examples } from "../../session/help.ts";
import type { Session } from "../../session/session.ts";
import { warn } from "../../terminal/output.ts";
import { readDeployFile } from "../project/deploy-file.ts";
import { codeToDeploy } from "../project/git-commit.ts";
import { readSecret, type SecretFlags, secretOption } from "../project/secret-option.ts";
import {
  forService,
  readService,
  serviceAndRest,
  serviceOf,
  startsWithAssignment,
} from "../project/service-argument.ts";
import { addSettings } from "../project/setting-options.ts";
import { processTable } from "../status/process-table.ts";
import { type ChangeFlags, type DecisionFlags, repeatedCommand, runChange, showDecided } from "./change.ts";
import { type DestroyRequest, destroy } from "./destroy.ts";
import { abortRollout, acceptVersion, dismissVerdict, showHistory, showRollout } from "./history.ts";
import { type ReconcileFlags, type RollbackFlags, reconcile, rollBack, rollBackLocally, scale } from "./rollback.ts";

export type Edit = readonly [name: string, value: string | undefined];

export function addDeploy(program: Command, session: Session): void {
  changing(program.command("deploy"))
    .description("Roll out a release with the settings of dister.yaml, and roll it back automatically if it fails")
    .argument("[release]", "The name of the code, which the processes get as RELEASE (default: the present Git commit)")
    .argument("[variable...]", "NAME=VALUE to set together with the release")
    .addOption(secretOption())
    .addHelpText(
      "after",
      examples("dister deploy", "dister deploy shop v18", "dister deploy shop v19 SEARCH=on -m 'new search'"),
    )
    .action(
      async (
        named: string | undefined,
        given: string | undefined,
        words: string[],
        flags: ChangeFlags & SecretFlags,
      ) => {
        const edits = [...words.map(readAssignment), ...(await readSecret(flags, session.io))];
        const variables = editsOf(edits);
        const project = await session.project();
        const checked = named === undefined ? undefined : await serviceOf(named, session);
        if (given === undefined && checked !== undefined && checked !== project?.service && !project?.distrust)
          throw new InvalidArgumentError(
            `name both the service and the release: ${project?.service ? commandLine("deploy", project.service, checked) : "dister deploy SERVICE RELEASE"}`,
          );
        const file = await readDeployFile(project, checked);
        const service = await serviceOf(checked, session);
        const local = { path: project?.path ?? ".", fetch: file?.settings.fetch, isNamed: flags.file !== undefined };
        const code = codeToDeploy(given, local, session.io);
        const { release } = code;
        const change = { service, ...code, variables, secret: flags.secret, settings: file?.settings };
        // The value of a variable can be a secret.
        const command = edits.length > 0 ? undefined : repeatedCommand(["deploy", service, release], flags);
        await showDecided(session, (client) => runChange(client, change, { ...flags, command }, session));
      },
    );
}

/** Returns the action of a command whose only argument is its service. */
export function withService<Flags>(session: Session, act: (service: string, flags: Flags) => Promise<void>) {
  return async (given: string | undefined, flags: Flags): Promise<void> => act(await serviceOf(given, session), flags);
}

/** Adds `rollback`, `history`, `scale`, `restart`, and `ps`. */
export function addDailyCommands(program: Command, session: Session): void {
  addRollback(program, session);
  forService(program.command("history"))
    .description("List the versions of a service, and the changes that were rolled back")
    .addHelpText("after", examples("dister history shop"))
    .action(withService(session, (service) => session.read(({ client }) => showHistory(client, service))));
  deciding(program.command("scale"))
    .description("Set how many processes run on each machine, without replacing any")
    .argument("[count...]", "TYPE=COUNT, or TYPE=default for the count in dister.yaml")
    .addHelpText("after", examples("dister scale shop web=4", "dister scale shop web=default mailer=0"))
    .action(async (first: string | undefined, rest: string[], flags: DecisionFlags) => {
      const [service, words] = await serviceAndRest([first, ...rest], session, startsWithAssignment);
      if (words.length === 0) throw new InvalidArgumentError("add TYPE=COUNT, such as web=4");
      const counts = editsOf(words.map(readCount));
      return showDecided(session, (client) => scale(client, { ...flags, service, counts }, session));
    });
  changing(program.command("restart"))
    .description("Replace all processes of a service with a rollout")
    .addHelpText("after", examples("dister restart shop --soak 10s"))
    .action(async (given: string | undefined, flags: ChangeFlags) => {
      const service = await serviceOf(given, session);
      const command = repeatedCommand(["restart", service], flags);
      return showDecided(session, (client) =>
        runChange(client, { service, isRestart: true }, { ...flags, command }, session),
      );
    });
  program
    .command("ps")
    .description("List the processes that dister run keeps alive, on all machines")
    .argument("[service]", "Default: all services that the token can read", readService)
    .option("--file <file>", "The file with the hosts (default: dister.yaml)", readNonEmpty)
    .addHelpText("after", examples("dister ps", "dister ps shop --json"))
    .action((service: string | undefined) => session.read(({ client }) => processTable(client, service)));
}

function addRollback(program: Command, session: Session): void {
  const readNumber = (text: string): number => readInteger(text.replace(/^#/, ""), 1, Number.MAX_SAFE_INTEGER);
  deciding(program.command("rollback"))
    .description("Roll back the last change at once, or return to an earlier release")
    .argument("[release]", "Restore this release with its settings, and keep today's variables", readNonEmpty)
    .option("--to <number>", "Restore all of the version with this number in dister history", readNumber)
    .option("--local", "Return this machine, or all hosts, to a saved version; needs no cluster")
    .option("--state-dir <directory>", "With --local: the --state-dir of dister run; repeatable", repeatable(readPath))
    .option(...SHOW_VALUES)
    .addHelpText(
      "after",
      examples("dister rollback shop", "dister rollback shop v17", "dister rollback shop --to 12 --dry-run"),
    )
    .action(async (given: string | undefined, release: string | undefined, flags: RollbackFlags) => {
      const request = { ...flags, service: await serviceOf(given, session), release };
      if (release !== undefined && flags.to !== undefined)
        throw new InvalidArgumentError("give a release or --to, but not both");
      if (flags.stateDir !== undefined && !flags.local) throw new InvalidArgumentError("--state-dir requires --local");
      try {
        if (flags.local) await rollBackLocally(request, session);
        else await showDecided(session, (client) => rollBack(client, request, session));
      } catch (error) {
        const own = (await session.project().catch(() => undefined))?.service;
        if (own !== undefined && own !== request.service && given !== undefined && release === undefined)
          warn(
            session.io,
            `${given} was taken for a service. For a release, run: ${commandLine("rollback", own, given)}`,
          );
        throw error;
      }
    });
}

/** Adds `rollout` and its subcommands. */
function addRollout(program: Command, session: Session): void {
  const rollout = program.command("rollout").description("Show or abort the rollout of a service, or end its bake");
  forService(rollout.command("status"))
    .description("Show the latest rollout of a service, its bake, and what each instance runs")
    .addHelpText("after", examples("dister rollout status shop"))
    .action(withService(session, (service) => session.read(({ client }) => showRollout(client, service))));
  const addDecision = (name: string, act: typeof abortRollout, description: string) =>
    forService(rollout.command(name))
      .description(description)
      .addHelpText("after", examples(`dister rollout ${name} shop`))
      .action(withService(session, (service) => session.write(({ client }) => act(client, service, session.io))));
  addDecision("abort", abortRollout, "Abort the rollout of a service; it rolls back, unless recreate has stored it");
  addDecision("accept", acceptVersion, "Keep the current version: end its bake, and stop the old processes");
  addDecision(
    "dismiss",
    dismissVerdict,
    "Stop reporting an automatic rollback, or the alerts of a past bake; no process changes",
  );
  forService(rollout.command("route"))
    .description("Show which route a request gets, by the patterns of dister.yaml or else of the stored version")
    .argument("[request...]", "A path or a URL, after an optional method (default: GET)")
    .option("--process <type>", "The process type (default: web)", readNonEmpty)
    .addHelpText("after", examples("dister rollout route shop /shop/basket 'POST /orders/12/refund'"))
    .action(async (service: string | undefined, requests: string[], flags: { readonly process?: string }) => {
      const { showRoutes } = await import("./route.ts");
      await showRoutes([service, ...requests], flags.process ?? WEB, session);
    });
}

/** Adds `rollout`, `reconcile`, and `destroy`. */
export function addRareCommands(program: Command, session: Session): void {
  addRollout(program, session);
  deciding(program.command("reconcile"))
    .description("Show how the machines differ from the cluster after a restore or a local rollback, and decide")
    .option("--take <machine>", "Make the version of this machine the current one", readNonEmpty)
    .addOption(new Option("--take-cluster", "Make all machines run the cluster's version").conflicts("take"))
    .option(...SHOW_VALUES)
    .addHelpText("after", examples("dister reconcile shop", "dister reconcile shop --take vm1"))
    .action(
      withService(session, (service, flags: ReconcileFlags) =>
        showDecided(session, (client) => reconcile(client, { ...flags, service }, session)),
      ),
    );
  forService(program.command("destroy"))
    .description("Remove an application for good: its units, versions, variables, instances, and tokens")
    .option("--dry-run", "Only list what would go")
    .option("-y, --yes", "Do not ask")
    .addHelpText("after", examples("dister destroy shop --dry-run"))
    .action(
      withService(session, (service, flags: Omit<DestroyRequest, "service">) =>
        session.write(({ client }) => destroy(client, { ...flags, service }, session)),
      ),
    );
}

/** Adds the first argument and the options of a command that stores a decision. */
export function deciding(command: Command): Command {
  return forService(command)
    .option("-m, --message <text>", "Reason for the change", readNonEmpty)
    .option("--dry-run", "Only print what would happen")
    .hook("preAction", refuseRequestId);
}

/** For a command that chooses the ids of its writes by itself. */
export function refuseRequestId(command: Command): void {
  if (command.optsWithGlobals<GlobalOptions>().requestId !== undefined)
    throw new InvalidArgumentError("this command cannot use --request-id, so it would not be applied only once");
}

/** Adds the first argument and the options of a command that makes a version with a rollout. */
export function changing(command: Command): Command {
  deciding(command)
    .option("--force", "Store the version untried: no canary, no old process afterwards, and no bake")
    .option("--skip-release-command", "Do not run the release command")
    .addOption(
      new Option(
        "--rerun-release-command",
        "Run the release command also for the current release, or after an unknown outcome",
      ).conflicts("skipReleaseCommand"),
    )
    .option("--wait", "Stay until the bake has ended, and fail after an automatic rollback or an alert")
    .option(...SHOW_VALUES)
    .option("--verify <command>", "Shell command that must succeed during and after each soak", readNonEmpty);
  return addSettings(command, CHANGE_SETTINGS);
}

/** @throws InvalidArgumentError if a name has two different values. */
export function editsOf<Value>(list: readonly (readonly [string, Value])[]): Record<string, Value> {
  const edits = new Map(list);
  const [twice] = list.find(([name, value]) => edits.get(name) !== value) ?? [];
  if (twice !== undefined) throw new InvalidArgumentError(`${twice} is given twice`);
  return Object.fromEntries(edits);
}

/** Parses `NAME=VALUE`. The error does not quote the word, because it may be a part of a password. */
export function readAssignment(word: string, at: number): Edit {
  const [, name, value] = /^([^=]*)=(.*)$/s.exec(word) ?? [];
  if (name === undefined) throw new InvalidArgumentError(`variable ${at + 1} does not have the form NAME=VALUE`);
  const problem = variableProblem(name, value);
  if (problem !== undefined) throw new InvalidArgumentError(problem);
  return [name, value];
}

function readCount(word: string): readonly [type: string, count: number | undefined] {
  const [, type = "", text = ""] = /^([^=]*)=(.*)$/s.exec(word) ?? [];
  const count = readSetting(PROCESS_SETTINGS.count, text) as number | undefined;
  if (PROCESS_TYPE.test(type) && (count !== undefined || text === "default")) return [type, count];
  throw new InvalidArgumentError(
    `write a count as TYPE=COUNT, such as web=4, with ${PROCESS_SETTINGS.count.kind.expected}`,
  );
}
