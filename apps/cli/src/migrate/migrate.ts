import { readFile } from "node:fs/promises";
import type { Client } from "@dister/client";
import { type Command, InvalidArgumentError } from "commander";
import { readPath } from "../session/arguments.ts";
import { readApi } from "../session/connection.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import { EXIT } from "../terminal/exit-code.ts";
import type { Io } from "../terminal/io.ts";
import type { Reply } from "../terminal/output.ts";
import { ConsulSource } from "./consul-source.ts";
import { type Report, reportText } from "./report.ts";

interface MigrateOptions {
  readonly fromConsul: string;
  readonly consulTokenFile?: string;
  readonly dryRun?: boolean;
}

export function addMigrate(program: Command, session: Session): void {
  program
    .command("migrate")
    .description("Copy the keys of a running Consul; can be repeated")
    .requiredOption("--from-consul <address>", "Address of Consul's HTTP API", (text) => readApi(text)[0]!)
    .option(
      "--consul-token-file <file>",
      "File with the token for Consul (default: $CONSUL_HTTP_TOKEN_FILE or $CONSUL_HTTP_TOKEN)",
      readPath,
    )
    .option("--dry-run", "Only print the report")
    .addHelpText("after", examples("dister migrate --from-consul 127.0.0.1:8500 --dry-run"))
    .action((options: MigrateOptions) => session.write(({ client }) => migrate(client, options, session)));
}

/** Prints the report before the first write, and then writes the difference. */
async function migrate(client: Client, options: MigrateOptions, session: Session): Promise<Reply> {
  const { io, json } = session;
  const [{ planKeys }, { writeBatches }] = await Promise.all([import("./key-copies.ts"), import("../kv/import.ts")]);
  const source = new ConsulSource(options.fromConsul, await consulToken(options, io));
  const { keys, ...others } = await source.read();
  const { difference, refused, locked, batches } = await planKeys(client, keys);
  const report: Report = { keys: difference, refused, notCopied: { ...others, lockedKeys: locked } };
  if (!json) io.stdout.write(`${reportText(report)}\n\n`);
  if (!options.dryRun) await writeBatches(client, batches, io);
  const text = options.dryRun ? "dry run: nothing was written" : "copied";
  if (refused.length === 0) return { data: report, text };
  return { data: report, text: `${text}; ${refused.length} refused`, exitCode: EXIT.incomplete };
}

async function consulToken({ consulTokenFile }: MigrateOptions, { env }: Io): Promise<string> {
  const file = consulTokenFile ?? env["CONSUL_HTTP_TOKEN_FILE"];
  const unreadable = ({ message }: Error): never => {
    throw new InvalidArgumentError(`cannot read the token for Consul: ${message}`);
  };
  const token = (file ? await readFile(file, "utf8").catch(unreadable) : (env["CONSUL_HTTP_TOKEN"] ?? "")).trim();
  // Validate the token here, because the error of `fetch` for an invalid header would print the token.
  if (!/^[!-~]*$/.test(token)) throw new InvalidArgumentError("invalid token for Consul: expected one word");
  return token;
}
