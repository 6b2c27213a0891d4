// Turns the settings of `@dister/deploy` into options of a command.

import { readSetting, type Setting, type SettingTable, writtenName } from "@dister/deploy/internal/browser";
import { type Command, InvalidArgumentError, Option } from "commander";
import { accumulating, readDuration, readList } from "../../session/arguments.ts";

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
    else option.argParser((text) => (list === "commas" ? readList(text).map(one) : one(text)));
    command.addOption(option);
  }
  return command;
}

/** Returns the words of a command line that gives these values to the options of {@link addSettings}. */
export function settingWords(table: SettingTable, values: object): string[] {
  return Object.entries(values).flatMap(([name, value]: [string, unknown]) => {
    if (value === undefined || !Object.hasOwn(table, name)) return [];
    const { argument, list, kind } = table[name]!;
    if (argument === undefined) return `--${value ? "" : "no-"}${writtenName(name)}`;
    const texts = [value].flat().map((item) => kind.toText(item));
    return (list === "commas" ? [texts.join()] : texts).flatMap((text) => [`--${writtenName(name)}`, text]);
  });
}

function readValue(setting: Setting, text: string): unknown {
  // A missing unit gets the same advice as in every other option.
  if (setting.argument === "duration") readDuration(text, 0, Number.POSITIVE_INFINITY);
  const value = readSetting(setting, text);
  if (value === undefined) throw new InvalidArgumentError(`Expected ${setting.kind.expected}.`);
  return value;
}
