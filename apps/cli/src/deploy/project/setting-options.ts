// Turns the settings of `@dister/deploy` into options of a command.

import { readSetting, type Setting, type SettingTable, writtenName } from "@dister/deploy/internal/browser";
import { type Command, InvalidArgumentError, Option } from "commander";
import { accumulating, readDuration } from "../../session/arguments.ts";

/** Adds an option for each setting. None has a default, so a command can tell which settings were given. */
export function addSettings(command: Command, table: SettingTable): Command {
  for (const [name, setting] of Object.entries(table)) {
    const flag = `--${writtenName(name)}`;
    const { argument, description, list, kind } = setting;
    if (argument === undefined) {
      command.option(flag, description);
      continue;
    }
    const option = new Option(
      `${flag} <${argument}>`,
      list === "repeated" ? `${description}; repeatable` : description,
    );
    const one = (text: string): unknown => readValue(setting, text);
    if (list === "repeated") option.argParser(accumulating((text, before: unknown[] = []) => [...before, one(text)]));
    else if (kind.choices) option.choices(kind.choices);
    else option.argParser(one);
    command.addOption(option);
  }
  return command;
}

function readValue(setting: Setting, text: string): unknown {
  // A missing unit gets the same advice as in every other option.
  if (setting.argument === "duration") readDuration(text, 0, Number.POSITIVE_INFINITY);
  const value = readSetting(setting, text);
  if (value === undefined) throw new InvalidArgumentError(`Expected ${setting.kind.expected}.`);
  return value;
}
