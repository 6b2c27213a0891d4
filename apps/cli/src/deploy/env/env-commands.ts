// The commands that show or change the variables of a service.

import { existsSync } from "node:fs";
import { variableProblem } from "@dister/model/environment";
import { type Command, InvalidArgumentError } from "commander";
import { SHOW_VALUES } from "../../kv/hidden.ts";
import { accumulating } from "../../session/arguments.ts";
import { examples } from "../../session/help.ts";
import type { Session } from "../../session/session.ts";
import { showDecided } from "../changes/change.ts";
import { changing, type Edit, editsOf, readAssignment, withService } from "../changes/commands.ts";
import { addNames, readSecret, secretNames, secretOption } from "../project/secret-option.ts";
import { forService, serviceAndRest, startsWithAssignment } from "../project/service-argument.ts";
import {
  type EnvRequest,
  getVariable,
  importVariables,
  listVariables,
  purgeVariables,
  resealVariables,
  setVariables,
} from "./environment.ts";

type Flags = Omit<EnvRequest, "service">;

const PURGE = ["--purge", "Then erase the variables of all earlier versions, as dister env purge does"] as const;

export function addEnv(program: Command, session: Session): void {
  const env = program.command("env").description("Show and change the variables of a service");
  addReads(env, session);
  addChanges(env, session);
  forService(env.command("purge"))
    .description("Erase the variables of all earlier versions, in the cluster and on the machines")
    .option("--dry-run", "Only print which rollbacks would be lost")
    .addHelpText("after", examples("dister env purge shop --dry-run"))
    .action(
      withService(session, (service, flags: Flags) =>
        showDecided(session, (client) => purgeVariables(client, { ...flags, service }, session)),
      ),
    );
}

function addReads(env: Command, session: Session): void {
  forService(env.command("ls"))
    .description("List the names of the variables")
    .option(...SHOW_VALUES)
    .addHelpText("after", examples("dister env ls shop"))
    .action(
      withService(session, (service, flags: Flags) =>
        session.read(({ client }) => listVariables(client, service, flags)),
      ),
    );
  forService(env.command("get"))
    .description("Print the value of a variable")
    .argument("[name]")
    .addHelpText("after", examples("dister env get shop DATABASE_URL"))
    .action(async (first: string | undefined, second: string | undefined) => {
      const [service, [name]] = await serviceAndRest([first, second], session, isAlone);
      if (!name) throw new InvalidArgumentError("add the name of a variable");
      await session.read(({ client }) => getVariable(client, service, name));
    });
}

function isAlone(words: readonly string[]): boolean {
  return words.length === 1;
}

function addChanges(env: Command, session: Session): void {
  const edit = (request: EnvRequest, edits: readonly Edit[]): Promise<void> => {
    const variables = editsOf(edits);
    return showDecided(session, (client) => setVariables(client, { ...request, variables }, session));
  };
  changing(env.command("set"))
    .option(...PURGE)
    .description("Set variables with a rollout")
    .argument("[variable...]", "NAME=VALUE")
    .addOption(secretOption())
    .addHelpText(
      "after",
      examples("dister env set shop POOL_SIZE=40 'GREETING=good morning'", "dister env set shop --secret DB_PASSWORD"),
    )
    .action(async (first: string | undefined, rest: string[], flags: Flags) => {
      const [service, words] = await serviceAndRest([first, ...rest], session, startsWithAssignment);
      const edits = [...words.map(readAssignment), ...(await readSecret(flags, session.io))];
      if (edits.length === 0) throw new InvalidArgumentError("add NAME=VALUE, or --secret NAME");
      await edit({ ...flags, service }, edits);
    });
  changing(env.command("unset"))
    .option(...PURGE)
    .description("Remove variables with a rollout")
    .argument("[name...]")
    .addHelpText("after", examples("dister env unset shop DEBUG"))
    .action(async (first: string | undefined, rest: string[], flags: Flags) => {
      const [service, names] = await serviceAndRest([first, ...rest], session, isAlone);
      if (names.length === 0) throw new InvalidArgumentError("add the names of the variables");
      const [problem] = names.flatMap((name) => variableProblem(name) ?? []);
      if (problem !== undefined) throw new InvalidArgumentError(problem);
      const removals = names.map((name): Edit => [name, undefined]);
      return edit({ ...flags, service }, removals);
    });
  changing(env.command("import"))
    .option(...PURGE)
    .description("Set the variables from a file with a rollout; the release stays as it is")
    .argument("[file]", "Dotenv text or a JSON object (default: standard input)")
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
    .action(async (first: string | undefined, second: string | undefined, flags: Flags) => {
      const isFile = (words: readonly string[]): boolean =>
        isAlone(words) && (words[0] === "-" || (words[0]!.includes(".") && existsSync(words[0]!)));
      const [service, [file = "-"]] = await serviceAndRest([first, second], session, isFile);
      const request = { ...flags, service, file, secret: secretNames(flags) };
      return showDecided(session, (client) => importVariables(client, request, session));
    });
  changing(env.command("reseal"))
    .description("Seal the sealed values again with the current key, after dister keypair rotate")
    .addHelpText("after", examples("dister env reseal shop"))
    .action(
      withService(session, (service, flags: Flags) =>
        showDecided(session, (client) => resealVariables(client, { ...flags, service }, session)),
      ),
    );
}
