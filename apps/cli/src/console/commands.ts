import type { Command } from "commander";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import type { ConsoleFlags } from "./console.ts";

export function addConsole(program: Command, session: Session): void {
  program
    .command("console")
    .description("Open the web console in a browser; with hosts, through SSH")
    .option("--no-open", "Only print the link")
    .addHelpText("after", examples("dister console", "dister console --ssh deploy@vm1.example.com"))
    .action(async (flags: ConsoleFlags) => {
      const { showConsole } = await import("./console.ts");
      await session.run((connection) => showConsole(connection, flags, session.io));
    });
}
