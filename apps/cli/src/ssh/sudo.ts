import { execFile, spawn } from "node:child_process";
import { userInfo } from "node:os";
import { isatty } from "node:tty";
import { promisify } from "node:util";
import { cliProgram } from "../own-programs.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";
import type { Io } from "../terminal/io.ts";
import { awaitChild } from "./ssh.ts";

/**
 * Repeats this command as another user, and returns its exit code. Only a command that has come through SSH does that by itself.
 * @param alternative - how the command can do without sudo, as a sentence.
 * @throws CommandError if sudo refuses, or would have to ask for a password without a terminal.
 */
export async function repeatWithSudo(
  user: string,
  { argv, io, isFromSsh }: { readonly argv: readonly string[]; readonly io: Io; readonly isFromSsh: boolean },
  alternative = "",
): Promise<number> {
  const denied = (...sentences: string[]) =>
    new CommandError("DISTER_ERR_DENIED", sentences.filter(Boolean).join(" "), EXIT.denied);
  if (!isFromSsh)
    throw denied(
      `this command needs the rights of ${user}.`,
      alternative,
      `${alternative ? "Or repeat" : "Repeat"} it with sudo.`,
    );
  // The script or the executable, which is what a rule of sudo names.
  const script = cliProgram().at(-1)!;
  const words = [...(isatty(0) ? [] : ["-n"]), "-u", user, "--", script];
  // The exit code of sudo does not say whether sudo or the command has failed.
  if (!isatty(0)) {
    await promisify(execFile)("sudo", [...words, "--version"], { cwd: "/" }).catch(() => {
      const { username } = userInfo();
      const rule = `${username} ALL=(${user}) NOPASSWD: ${script}`;
      const effect = user === "root" ? `, which makes ${username} root of that machine` : "";
      const advice = `${alternative ? "Or add" : "Add"} "${rule}" to sudoers${effect}.`;
      throw denied(`${username} may not run dister as ${user} without a password.`, alternative, advice);
    });
  }
  return await awaitChild(spawn("sudo", [...words, ...argv], { cwd: "/", stdio: "inherit" }), io);
}
