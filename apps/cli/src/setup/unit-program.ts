// The program of an existing unit of `disterd` can differ from this one, after a move to another Node.js or to the executable.

import { realpathSync } from "node:fs";
import { exists, readText } from "../files/files.ts";
import type { Machine } from "../machine/machine.ts";
import type { System } from "../machine/system.ts";
import { commandLine, UNIT_PATH, USER } from "../machine/unit.ts";

/** The line as `init` and `join` write it, if its paths need no quotes. */
const OWN_LINE = /^ExecStart=([\w@/.:=,-]+) ([\w@/.:=,-]+) --cfg \S+$/m;

/** Gives the unit a new command if its program no longer runs. A line that an operator has changed stays as it is. */
export async function repairUnit(machine: Machine, system: System, command: readonly string[]): Promise<void> {
  const text = readText(UNIT_PATH);
  const [line, file, word] = OWN_LINE.exec(text) ?? [];
  const wanted = `ExecStart=${commandLine(command)}`;
  if (line === undefined || line === wanted || !line.endsWith(` --cfg ${machine.paths.config}`)) return;
  const account = await system.accountThatRuns(USER, [file!, word!]).catch(() => undefined);
  if (account !== undefined) return;
  await machine.write(
    UNIT_PATH,
    text.replace(OWN_LINE, () => wanted),
    0o644,
  );
  machine.report(`${file} ${word} no longer runs, so disterd.service now has ${wanted}`);
}

/** Says how to move a unit that starts another Node.js or another executable. */
export async function reportOtherProgram(machine: Machine, system: System, command: readonly string[]): Promise<void> {
  const [, file] = /^\{ path=(\/.*?) ; /.exec(await system.unitProperty("disterd", "ExecStart")) ?? [];
  if (file === undefined || (exists(file) && realpathSync(file) === process.execPath)) return;
  machine.report(
    `warning: disterd.service starts ${file}. To move the unit to this program, replace its line ExecStart in ${UNIT_PATH} with\n` +
      `  ExecStart=${commandLine(command)}\nand then run: systemctl daemon-reload && systemctl restart disterd`,
  );
}
