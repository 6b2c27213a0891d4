import { existsSync } from "node:fs";
import { inspectBackup } from "@dister/store/internal";
import { type Config, DisterError, isDisterError, type LogId, NO_LOGGER } from "@dister/types";
import { restrictOutput } from "@dister/types/internal/files";
import type { CommandLine, OfflineCommand } from "../config/command-line.ts";
import { assertNoDash, loadConfig } from "../config/config.ts";
import { withSecretFiles } from "../config/secrets.ts";
import { backupKeys } from "./backup-keys.ts";
import { isDamage } from "./damaged-start.ts";
import { becomeOwnerOf, INSTALLED_CONFIG, meansInstalledNode } from "./installed-node.ts";
import { offlineParts, openNow } from "./offline-parts.ts";
import { assertNoCluster } from "./old-cluster.ts";
import { recover } from "./recover.ts";
import { reset } from "./reset.ts";
import { restore } from "./restore.ts";
import { openTerminal, type Terminal } from "./terminal.ts";
import { backupLines, recoveredLines, recoverLines, resetDoneLines, resetLines, restoredLines } from "./texts.ts";
import { resetToken } from "./token-reset.ts";

/** Exit codes: 0 for success, 1 for a failure, 78 for invalid flags or configuration. */
const EXIT = { done: 0, failed: 1, config: 78 } as const;

/** Runs a command on a stopped node or a backup, prints the result, and returns the exit code. */
export async function runOffline(command: OfflineCommand, line: CommandLine): Promise<number> {
  const terminal = openTerminal({ json: line.options.has("json"), yes: line.options.has("yes") });
  try {
    await RUN[command](line, terminal);
    return EXIT.done;
  } catch (error) {
    if (!isDisterError(error)) throw error;
    const hint = error.code === "DISTER_ERR_LOCKED" ? ": stop the node first" : "";
    terminal.fail(error.code, error.message + (isDamage(error) ? DAMAGE_HINT : hint));
    return error.code === "DISTER_ERR_CONFIG" || error.code === "DISTER_ERR_INVALID" ? EXIT.config : EXIT.failed;
  }
}

const DAMAGE_HINT =
  ". Starting the node repairs this if its log is complete; otherwise use another member, or `dister snapshot restore`";

type Run = (line: CommandLine, terminal: Terminal) => Promise<void>;

const RUN: Readonly<Record<OfflineCommand, Run>> = {
  async inspect(line, terminal) {
    const file = backupOf(line);
    const { head, bytes, sha256 } = await inspectBackup(offlineParts().readFile(file));
    terminal.reply({ file, bytes, sha256, ...head }, backupLines(file, { head, bytes, sha256 }));
  },
  async keys(line, terminal) {
    restrictOutput();
    let isEmpty = true;
    for await (const text of backupKeys(offlineParts(), backupOf(line), line.options.get("prefix") ?? "")) {
      isEmpty = false;
      // The listener of `main` reports a failed output.
      if (await new Promise((resolve) => process.stdout.write(text, resolve))) return;
    }
    if (isEmpty) terminal.print(["the backup has no matching keys"]);
  },
  async restore(line, terminal) {
    const from = backupOf(line);
    const parts = { ...offlineParts(), readFile: openNow(from) };
    const config = enterNode(line);
    const otherGroup = line.options.has("othergroup");
    const withoutPasswords = line.options.has("withoutpasswords");
    const restored = await restore(parts, {
      from,
      config,
      otherGroup,
      withoutPasswords,
      above: aboveOf(line),
      assertAlone: line.options.has("force") ? undefined : (head) => assertNoCluster(config, head),
    });
    const { head, ...cluster } = restored;
    terminal.reply(
      { ...cluster, logId: head.logId, keys: head.keys, services: head.services },
      restoredLines(restored),
    );
  },
  async recover(line, terminal) {
    const config = enterNode(line);
    const done = await recover(offlineParts(), {
      config,
      acceptDamage: line.options.has("acceptdamage"),
      above: aboveOf(line),
      async confirm(found) {
        terminal.print(recoverLines(found));
        const { group, clusterId } = found.identity;
        await terminal.confirm([group, clusterId], "remove the other members permanently");
      },
    });
    terminal.reply(done, recoveredLines(done));
  },
  async reset(line, terminal) {
    const config = enterNode(line);
    const remove = line.options.has("delete");
    const done = await reset(offlineParts(), {
      savePath: config.SavePath,
      remove,
      async confirm(found) {
        terminal.print(resetLines(found, remove));
        await terminal.confirm([found.identity?.nodeId ?? "reset"], remove ? "delete the data" : "move the data aside");
      },
    });
    terminal.reply(done, resetDoneLines(done));
  },
  async "token-reset"(line, terminal) {
    restrictOutput();
    const token = resetToken(offlineParts(), enterNode(line).SavePath);
    terminal.print([`created token ${token.id}; it becomes valid once this node runs again and has a leader`]);
    terminal.reply(token, [token.secret]);
  },
};

function backupOf({ options }: CommandLine): string {
  const from = options.get("from") ?? "";
  assertNoDash("--from", from);
  if (from !== "") return from;
  throw new DisterError(
    "DISTER_ERR_CONFIG",
    { key: "--from", got: "nothing", allowed: "a backup file" },
    { message: "this command needs a backup file. Add --from FILE" },
  );
}

function aboveOf({ options }: CommandLine): LogId | undefined {
  const above = options.get("above");
  if (above === undefined) return undefined;
  if (/^\d{1,16}$/.test(above)) return Number(above);
  throw new DisterError("DISTER_ERR_CONFIG", { key: "--above", got: JSON.stringify(above), allowed: "a log id" });
}

/**
 * Loads the configuration like a node, so that a command uses the same data directory. For the installed node, root then becomes the
 * node's user, so the command must open the caller's own files before.
 */
function enterNode(line: CommandLine): Config {
  const sources = { cfg: line.options.get("cfg"), env: process.env, flags: line.config };
  const isInstalled = meansInstalledNode(sources, existsSync);
  const config = withSecretFiles(loadConfig(isInstalled ? { ...sources, cfg: INSTALLED_CONFIG } : sources), NO_LOGGER);
  if (isInstalled) becomeOwnerOf(config.SavePath);
  return config;
}
