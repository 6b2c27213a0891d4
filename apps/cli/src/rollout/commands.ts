import type { Client } from "@dister/client";
import type { Command } from "commander";
import { SHOW_VALUES } from "../kv/hidden.ts";
import {
  DAY_MS,
  durationWithDefault as duration,
  filled,
  readInteger,
  readList,
  readNonEmpty,
} from "../session/arguments.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import type { Reply } from "../terminal/output.ts";
import {
  abortRollout,
  type RolloutFlags,
  readText,
  rollOut,
  runChange,
  showRollout,
  withRolloutClient,
} from "./rollout.ts";

/** Adds `rollout`. */
export function addRollout(program: Command, session: Session): void {
  const rollout = program.command("rollout").description("Roll out a whole environment; show or abort a rollout");
  const start = rollout
    .command("start", { isDefault: true })
    .description("Roll out a value; the word start is optional")
    .addArgument(filled("<key>"))
    .requiredOption("--file <file>", "The new value; - for standard input", readNonEmpty)
    .option(
      "--service <name>",
      "The service whose history records the rollout, if several services watch the key",
      readNonEmpty,
    )
    .option(...SHOW_VALUES)
    .addHelpText("after", examples("dister rollout start shop/env --file shop.env --verify ./smoke-test"));
  withStages(start).action((key: string, flags: RolloutFlags & { file: string }) =>
    showRolledOut(session, async (client) => {
      const value = await readText(flags.file, session.io);
      return await rollOut(client, { ...flags, key, value, stored: await client.kv.record(key) }, session);
    }),
  );
  rollout
    .command("status")
    .description("Show the latest rollout of a service, and what each instance runs")
    .addArgument(filled("<service>"))
    .addHelpText("after", examples("dister rollout status shop"))
    .action((service: string) => session.read(({ client }) => showRollout(client, service)));
  rollout
    .command("abort")
    .description("Abort the rollout of a service; the instances return to the stored value")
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
  withStages(restart).action((name: string, flags: RolloutFlags) =>
    showRolledOut(session, (client) => runChange(client, { ...flags, change: { service: name } }, session)),
  );
}

/**
 * Adds the options of a rollout. With `isQuick`, the default is to change all instances in one stage, without canaries and
 * without a time in which they must stay healthy.
 */
export function withStages(command: Command, { isQuick } = { isQuick: false }): Command {
  const [stages, soakMs] = isQuick ? ["100%", 0] : ["1,50%,100%", 30_000];
  const readCount = (text: string): number => readInteger(text, 0, Number.MAX_SAFE_INTEGER);
  return command
    .option("-m, --message <text>", "Reason for the change", readNonEmpty)
    .option("--dry-run", "Only print what would happen")
    .option("--stages <sizes>", `How many instances run the change after each stage (default: ${stages})`, readList)
    .addOption(duration("--soak", "How long the change must stay healthy in each stage", [soakMs, 0, DAY_MS]))
    .option("--verify <command>", "Shell command that must succeed during and after each soak", readNonEmpty)
    .addOption(
      duration("--stage-timeout", "Fail a stage that makes no progress for this long", [120_000, 1_000, DAY_MS]),
    )
    .option("--no-canary", "Switch without comparing the change with the old version")
    .option("--min-requests <count>", "Fail if the canaries get fewer requests than this", readCount)
    .option("--max-slowdown <factor>", "Fail if the median latency grows by more than this factor", Number)
    .option("--fail-on <statuses>", "Statuses below 500 that also count as failures, such as 429 or 4xx", readList)
    .addOption(
      duration("--reply-timeout", "Count a request as failed if it gets no reply for this long", [10_000, 100, DAY_MS]),
    );
}

export async function showRolledOut(session: Session, work: (client: Client) => Promise<Reply>): Promise<void> {
  session.show(await withRolloutClient(session, work));
}
