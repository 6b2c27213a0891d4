import type { Command } from "commander";
import { DAY_MS, durationWithDefault, filled, readList, readNonEmpty } from "../session/arguments.ts";
import { clientName } from "../session/connection.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import { abortRollout, type RolloutRequest, rollOut, showRollout } from "./rollout.ts";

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
      durationWithDefault("--soak", "Time for which the changed instances must pass after each stage", [
        30_000,
        0,
        DAY_MS,
      ]),
    )
    .option("--verify <command>", "Shell command that must succeed after each soak", readNonEmpty)
    .addOption(
      durationWithDefault("--stage-timeout", "Time without progress after which a stage fails", [
        120_000,
        1_000,
        DAY_MS,
      ]),
    )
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
