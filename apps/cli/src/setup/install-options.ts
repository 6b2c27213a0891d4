import { type Command, Option } from "commander";
import { readNonEmpty } from "../session/arguments.ts";
import type { GlobalOptions } from "../session/connection.ts";
import type { Session } from "../session/session.ts";
import type { InstallRequest } from "./install.ts";
import type { ServiceName } from "./run-service.ts";

/**
 * The functions that `dister run` calls for `--install` and `--uninstall`, instead of running the program. Both load their code
 * on demand.
 */
export interface Installer {
  install(request: Omit<InstallRequest, "words" | "user" | "stdin">): Promise<void>;
  uninstall(name: ServiceName): Promise<void>;
}

/** The options that `--install` computes itself for the systemd unit, instead of copying them from the command line. */
const REWRITTEN = ["--cwd", "--state-dir", "--installed"];

/** Adds `--install`, `--user`, `--stdin`, and `--uninstall` to `run`. Call it after `run` has all its other options. */
export function addInstallOptions(run: Command, session: Session): Installer {
  // Record the options as they were typed, because parsed values, such as milliseconds, are not valid on the unit's command line.
  const words: string[] = [];
  for (const option of run.options.filter(({ long }) => !REWRITTEN.includes(long!))) {
    run.on(`option:${option.name()}`, (value?: string) => {
      words.push(typeof value === "string" ? `${option.long}=${value}` : option.long!);
    });
  }
  run
    .option("--install", "Write and start a systemd unit that runs this command, and wait until it passes")
    .option("--user <name>", "With --install: the user of the unit (default: the caller of sudo)", readNonEmpty)
    .option("--stdin", "With --install: read the token and the private keys as one line from standard input")
    .addOption(new Option("--uninstall", "Stop and remove the unit, its token, and its instance").conflicts("install"))
    .hook("preAction", () => {
      const { user, stdin, install } = run.opts();
      if (user !== undefined && !install) run.error("--user requires --install");
      if (stdin && !install) run.error("--stdin requires --install");
    });
  const globals = () => run.optsWithGlobals<GlobalOptions>();
  return {
    async install(request) {
      const { install } = await import("./install.ts");
      const { user, stdin } = run.opts();
      session.show(await install({ ...request, words, user, stdin }, globals(), session.io));
    },
    async uninstall(name) {
      const { uninstall } = await import("./install.ts");
      session.show(await uninstall(name, globals(), session.io));
    },
  };
}
