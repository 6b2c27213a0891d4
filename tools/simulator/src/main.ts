import { runBootstraps } from "./cli/bootstrap.ts";
import { runManyClients } from "./cli/clients.ts";
import { runManyCommands } from "./cli/commands.ts";
import { runLifecycles } from "./cli/lifecycle.ts";
import { runMany } from "./cli/many-seeds.ts";
import { runMutations } from "./cli/mutations.ts";
import { runOne } from "./cli/one-seed.ts";
import { readOptions, USAGE } from "./cli/options.ts";
import { runManyRestores } from "./cli/restores.ts";

async function main(): Promise<boolean> {
  const options = readOptions(process.argv.slice(2).filter((arg) => arg !== "--"));
  if (options.command === "help") {
    console.log(USAGE);
    return true;
  }
  if (options.command === "one") return runOne(options);
  if (options.command === "mutations") return runMutations(options.names);
  if (options.command === "bootstrap") return runBootstraps(options);
  if (options.command === "lifecycle") return runLifecycles(options);
  if (options.command === "commands") return runManyCommands(options);
  if (options.command === "restores") return runManyRestores(options);
  if (options.command === "clients") return runManyClients(options);
  return runMany(options);
}

try {
  if (!(await main())) process.exitCode = 1;
} catch (error) {
  const { message } = error as Error;
  console.error(message.includes(USAGE) ? message : `${message}\n${USAGE}`);
  process.exitCode = 2;
}
