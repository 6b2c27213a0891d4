// The settings of dister.yaml. A row has the description of a setting, and the `@remarks` of its doc comment.

import { deployFileSchema } from "../../../../packages/deploy/src/file.ts";
import {
  JOB_SETTINGS,
  PROCESS_SETTINGS,
  RELEASE_SETTINGS,
  ROLLOUT_SETTINGS,
  type SettingTable,
  writtenName,
} from "../../../../packages/deploy/src/settings/table.ts";
import { propertiesOf } from "./doc-comments.ts";
import type { Schema } from "./json-schema.ts";
import { code, prose, type Row, table } from "./markdown.ts";
import type { Regions } from "./regions.ts";

const TABLES = { RELEASE_SETTINGS, JOB_SETTINGS, PROCESS_SETTINGS, ROLLOUT_SETTINGS };
const HEADER = ["setting", "value", "meaning"];

/** @param source - the text of the file that declares the tables of settings. */
export function deploySettingRegions(source: string): Regions {
  const file = deployFileSchema() as Schema;
  const processType = file.properties!["processes"]!.additionalProperties as Schema;
  const release = [...settingRows(source, "RELEASE_SETTINGS"), ...settingRows(source, "JOB_SETTINGS")];
  const processes = settingRows(source, "PROCESS_SETTINGS");
  const rollout = settingRows(source, "ROLLOUT_SETTINGS");
  return new Map([
    ["application", table(HEADER, [...otherRows(file, [...release, ...rollout]), ...release])],
    ["process type", table(HEADER, [...otherRows(processType, processes), ...processes])],
    ["rollout", table(HEADER, rollout)],
  ]);
}

function settingRows(source: string, constant: keyof typeof TABLES): Row[] {
  const settings: SettingTable = TABLES[constant];
  return propertiesOf(source, constant).map(({ name, remarks }) => {
    const { kind, list, description } = settings[name]!;
    const value = list === undefined ? kind.expected : `one value or a list; each is ${kind.expected}`;
    return [code(writtenName(name)), prose(value), prose(`${description}. ${remarks}`.trim())];
  });
}

/** Describes the keys that only the JSON Schema of the file declares, such as `service`. */
function otherRows({ properties = {} }: Schema, known: readonly Row[]): Row[] {
  return Object.entries(properties)
    .filter(([name]) => !known.some(([cell]) => cell === code(name)))
    .map(([name, { type, description }]) => [code(name), [type].flat().join(" or "), prose(`${description}.`)]);
}
