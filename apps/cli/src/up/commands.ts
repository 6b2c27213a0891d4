import { LIMITS } from "@dister/types";
import type { Command } from "commander";
import { readInteger, readPath, readPort } from "../session/arguments.ts";
import { examples } from "../session/help.ts";
import type { Session, UpOptions } from "../session/session.ts";

/** Adds `up`. */
export function addUp(program: Command, session: Session): void {
  program
    .command("up")
    .description("Run a cluster on this machine until Ctrl-C")
    .option("--nodes <count>", "Number of nodes, from 1 to 64", (text) => readInteger(text, 1, LIMITS.membersMax), 3)
    .option("--data <directory>", "Directory for the data of the nodes", readPath, "./dister-data")
    .option(
      "--base-port <port>",
      "First port; each node uses three ports, and the next node starts 10 ports higher",
      readPort,
      4166,
    )
    .option("--host <address>", "Address of this machine on which all nodes listen", "127.0.0.1")
    .option("--consul", "Also open the Consul API (ports 8500, 8501, …) and DNS (8600, 8601, …)")
    .addHelpText("after", examples("dister up --nodes 5 --data /tmp/cluster"))
    .action((options: UpOptions) => session.up(options));
}
