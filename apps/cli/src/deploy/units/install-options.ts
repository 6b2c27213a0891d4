import { type Command, Option } from "commander";
import { readNonEmpty } from "../../session/arguments.ts";
import type { GlobalOptions } from "../../session/connection.ts";
import type { Session } from "../../session/session.ts";
import type { RunRequest } from "./run-request.ts";
import type { ServiceName } from "./run-service.ts";

/**
 * The functions that `dister run` calls for `--install` and `--uninstall`, instead of running the program. Both load their code
 * on demand.
 */
export interface Installer {
  install(request: RunRequest): Promise<void>;
  uninstall(name: ServiceName & Pick<RunRequest, "process">): Promise<void>;
}

/** The options that `--install` copies into each unit. It computes the other options of the machine itself. */
const COPIED = ["pass-token", "name", "host", "tag", "weight", "min-wait", "ttl"];
/** The options that it copies into the unit of only one process type. */
const PORT_OPTIONS = ["listen", "trust-proxy"];

/** Adds `--install`, `--user`, `--stdin`, and `--uninstall` to `run`. Call it after `run` has all its other options. */
export function addInstallOptions(run: Command, session: Session): Installer {
  const words = recordOptions(run, COPIED);
  const portWords = recordOptions(run, PORT_OPTIONS);
  run
    .option("--install", "Write and start a systemd unit for each process type, and wait until they pass")
    .option(
      "--user <name>",
      "With --install: the user of the units (default: the owner of the base directory)",
      readNonEmpty,
    )
    .option("--stdin", "With --install: read the token and the private keys as one line from standard input")
    .addOption(
      new Option("--uninstall", "Stop and remove the units, their token, and their instances").conflicts("install"),
    )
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
      session.show(await install({ ...request, words, portWords, user, stdin }, globals(), session.io));
    },
    async uninstall(name) {
      const { uninstall } = await import("./install.ts");
      session.show(await uninstall(name, globals(), session.io));
    },
  };
}

/**
 * Returns a list that receives these options as they are typed. Parsed values, such as milliseconds, would not be valid on a unit's
 * command line.
 */
function recordOptions(run: Command, names: readonly string[]): readonly string[] {
  const words: string[] = [];
  for (const name of names) {
    run.on(`option:${name}`, (value?: string) =>
      words.push(typeof value === "string" ? `--${name}=${value}` : `--${name}`),
    );
  }
  return words;
}
