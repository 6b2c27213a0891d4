import type { Command } from "commander";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";

export function addRelay(program: Command, session: Session): void {
  program
    .command("relay", { hidden: true })
    .description("Used through SSH: connect standard input and output to the node of this machine")
    .option("--needs-token", "First print the token of this user, or through sudo that of root")
    .addHelpText("after", examples("dister relay"))
    .action(async ({ needsToken = false }: { needsToken?: boolean }) => {
      const { relay } = await import("./relay.ts");
      await session.stream(() => relay(session, needsToken));
    });
}
