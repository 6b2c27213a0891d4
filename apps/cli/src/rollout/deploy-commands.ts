// The everyday commands that change the environment of a service, or show it.

import { RELEASE_VARIABLE, variableProblem } from "@dister/model";
import { keyFolders, openVariables } from "@dister/secrets";
import { SERVICE_NAME } from "@dister/types";
import { type Command, InvalidArgumentError } from "commander";
import { SHOW_VALUES } from "../kv/hidden.ts";
import { PURGE } from "../kv/purge.ts";
import { accumulating, filled, readNonEmpty, repeatable } from "../session/arguments.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import { readSecretInput } from "../terminal/secret-input.ts";
import { showRolledOut, withStages } from "./commands.ts";
import {
  type ChangeRequest,
  getVariable,
  importVariables,
  type LayerNames,
  listVariables,
  readVariables,
  resealVariables,
  setVariables,
} from "./environment.ts";
import { execute } from "./exec.ts";
import { rollBack, showHistory } from "./history.ts";
import type { RolloutFlags } from "./rollout.ts";

type Edit = readonly [name: string, value: string | undefined];
type ChangeFlags = Omit<ChangeRequest, "service">;
type LayerFlags = Omit<LayerNames, "service">;

const KEY = ["--key <key>", "The key of the environment (default: SERVICE/env)", readNonEmpty] as const;

/** Adds `deploy`, `env`, `rollback`, and `history`. */
export function addDeploy(program: Command, session: Session): void {
  changing(program.command("deploy"))
    .description("Roll out a release, and undo it automatically if it fails")
    .addArgument(filled("<release>", "The new value of RELEASE, such as a Git tag"))
    .argument("[variable...]", "NAME=VALUE to set together with the release")
    .addHelpText("after", examples("dister deploy shop v18", "dister deploy shop v19 SEARCH=on -m 'new search'"))
    .action((service: string, release: string, words: string[], flags: RolloutFlags) =>
      edit(session, { ...flags, service, isDeploy: true }, [[RELEASE_VARIABLE, release], ...words.map(readAssignment)]),
    );
  const env = program.command("env").description("Show and change the variables of a service");
  addEnvReads(env, session);
  addEnvChanges(env, session);
  changing(program.command("rollback"), { isQuick: true })
    .description("Return to an earlier version at once")
    .argument("[version]", "VERSION of dister history, such as v7 or 7 (default: the previous version)")
    .addHelpText("after", examples("dister rollback shop", "dister rollback shop 7 --dry-run"))
    .action((service: string, version: string | undefined, flags: RolloutFlags) =>
      showRolledOut(session, (client) => rollBack(client, { ...flags, service, version }, session)),
    );
  program
    .command("history")
    .description("List who changed what, and the result of each change")
    .addArgument(filled("<service>"))
    .option(...KEY)
    .addHelpText("after", examples("dister history shop"))
    .action((service: string, { key }: { key?: string }) =>
      session.read(({ client }) => showHistory(client, { service, key })),
    );
}

function addEnvReads(env: Command, session: Session): void {
  const keys = "A key to read; repeat it for layers (default: the keys that the instances read)";
  const reading = (name: string): Command =>
    env.command(name).addArgument(filled("<service>")).option("--key <key>", keys, repeatable(readNonEmpty));
  reading("ls")
    .description("List the names of the variables")
    .option(...SHOW_VALUES)
    .addHelpText("after", examples("dister env ls shop"))
    .action((service: string, flags: LayerFlags) =>
      session.read(({ client }) => listVariables(client, { ...flags, service })),
    );
  reading("get")
    .description("Print the value of a variable")
    .addArgument(filled("<name>"))
    .addHelpText("after", examples("dister env get shop DATABASE_URL"))
    .action((service: string, name: string, flags: LayerFlags) =>
      session.read(({ client }) => getVariable(client, { ...flags, service }, name)),
    );
  reading("exec")
    .description("Run a command here with the variables, such as a migration or a cron job")
    .argument("<command...>", "The command and its arguments, after --")
    .option("--pass-token", "Pass the dister token on to the command")
    .addHelpText("after", examples("dister env exec shop -- npm run migrate"))
    .action((service: string, command: string[], flags: LayerFlags) =>
      session.run(async ({ client }) => {
        const stored = await readVariables(client, { ...flags, service });
        const sources = stored.layers.map(({ key }) => key);
        const variables = await openVariables(sources, stored.variables, { folders: keyFolders(session.io.env) });
        return await execute(command, { ...flags, variables }, session.io);
      }),
    );
}

function addEnvChanges(env: Command, session: Session): void {
  changing(env.command("set"))
    .option(...PURGE)
    .description("Set variables with a rollout")
    .argument("[variable...]", "NAME=VALUE")
    .option(
      "--secret <name>",
      "Read the value of this variable from standard input, and seal it",
      accumulating(addNames),
    )
    .addHelpText(
      "after",
      examples("dister env set shop POOL_SIZE=40 'GREETING=good morning'", "dister env set shop --secret DB_PASSWORD"),
    )
    .action(async (service: string, words: string[], flags: ChangeFlags) => {
      const edits = words.map(readAssignment);
      const [name, second] = secretNames(flags);
      if (second !== undefined)
        throw new InvalidArgumentError('to seal several values at once, use "dister env import"');
      if (name !== undefined) edits.push([name, await readSecretInput(`the value of ${name}`, session.io)]);
      if (edits.length === 0) throw new InvalidArgumentError("add NAME=VALUE, or --secret NAME");
      await edit(session, { ...flags, service }, edits);
    });
  changing(env.command("unset"))
    .option(...PURGE)
    .description("Remove variables with a rollout")
    .argument("<name...>")
    .addHelpText("after", examples("dister env unset shop DEBUG"))
    .action((service: string, names: string[], flags: RolloutFlags) => {
      const removals = names.map((name): Edit => [name, undefined]);
      return edit(session, { ...flags, service }, removals);
    });
  changing(env.command("import"))
    .option(...PURGE)
    .description("Set the variables from a file with a rollout; RELEASE stays as it is")
    .argument("[file]", "Dotenv text or a JSON object, or - for standard input", "-")
    .option("--prune", "Remove the variables that are not in the file")
    .option(
      "--secret <names>",
      "Variables to seal, comma-separated; those that are sealed now stay sealed",
      accumulating(addNames),
    )
    .addHelpText(
      "after",
      examples(
        "dister env import shop .env --secret DB_PASSWORD,API_KEY",
        "dister env import shop .env --prune --dry-run",
      ),
    )
    .action((service: string, file: string, flags: ChangeFlags) => {
      const request = { ...flags, service, file, secret: secretNames(flags) };
      return showRolledOut(session, (client) => importVariables(client, request, session));
    });
  changing(env.command("reseal"))
    .description("Seal the sealed values again with the current key, after dister keypair rotate")
    .addHelpText("after", examples("dister env reseal shop"))
    .action((service: string, flags: RolloutFlags) =>
      showRolledOut(session, (client) => resealVariables(client, { ...flags, service }, session)),
    );
}

/**
 * Parses one `--secret` option. An empty value is kept, and later refused as an invalid name, so that an unset variable in a
 * script cannot leave passwords unsealed.
 */
function addNames(text: string, before: readonly string[] = []): string[] {
  return [...before, ...text.split(",").map((name) => name.trim())];
}

/**
 * Returns the validated names of `--secret`. The option's parser does not check them, because its error would quote a mistaken
 * `NAME=PASSWORD`.
 */
function secretNames({ secret = [] }: ChangeFlags): readonly string[] {
  if (secret.every((name) => variableProblem(name, undefined) === undefined)) return secret;
  throw new InvalidArgumentError(
    "--secret takes the name of a variable without its value, because other users can see arguments",
  );
}

/** Adds the first argument and the options of a command that changes an environment. */
function changing(command: Command, kind?: { readonly isQuick: boolean }): Command {
  command.addArgument(filled("<service>").argParser(readService));
  return withStages(command.option(...KEY).option(...SHOW_VALUES), kind);
}

function edit(session: Session, request: ChangeRequest & { isDeploy?: boolean }, list: readonly Edit[]): Promise<void> {
  const edits = new Map(list);
  for (const [name, value] of list) {
    const problem = variableProblem(name, value);
    if (problem !== undefined) throw new InvalidArgumentError(problem);
    if (edits.get(name) !== value) throw new InvalidArgumentError(`${name} is given twice`);
  }
  return showRolledOut(session, (client) => setVariables(client, { ...request, edits }, session));
}

/**
 * Validates the name of a service. Without this, if the user forgot the service, the first `NAME=VALUE` would become a part of a
 * key's name.
 */
function readService(name: string): string {
  if (SERVICE_NAME.test(name)) return name;
  throw new InvalidArgumentError("Expected the name of a service.");
}

/** Parses `NAME=VALUE`. The error does not quote the word, because it may be a part of a password. */
function readAssignment(word: string, at: number): Edit {
  const [, name, value] = /^(.*?)=(.*)$/s.exec(word) ?? [];
  if (name !== undefined) return [name, value];
  throw new InvalidArgumentError(`variable ${at + 1} does not have the form NAME=VALUE`);
}
