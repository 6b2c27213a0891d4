/** Reads dister.yaml. This is an entry of its own, because it loads `yaml` and `zod`. */

import { DisterError } from "@dister/types";
import { type Document, isMap, isNode, isScalar, isSeq, LineCounter, parseDocument } from "yaml";
import * as z from "zod";
import { applicationProblem } from "./records/application.ts";
import { HOSTS_RULE, isSshHost, SSH_HOST } from "./settings/hosts.ts";
import { PROCESS_TYPE, type Settings, SHARED_SETTINGS, settingsProblem } from "./settings/settings.ts";
import { PROCESS_SETTINGS, readSetting, type Setting, type SettingTable, writtenName } from "./settings/table.ts";

/** The content of a dister.yaml. */
export interface DeployFile {
  readonly service: string;
  /** What is stored with a version. */
  readonly settings: Settings;
}

const FILE_CHARS_MAX = 65_536;
/** Names that belong on the command line of `dister run`, because they describe one machine. */
const OF_THE_MACHINE = ["user", "listen", "trust-proxy", "base-dir", "state-dir", "pass-token", "tag", "weight"];
const NO_STRATEGY = `say whether two copies of your program may run at once. Add one of these lines:
  strategy: recreate  # never: it migrates its own data, or has files for only one process. Only you can roll back
  strategy: rolling   # for seconds: its state is in a database, and old code must not stay
  strategy: canary    # for minutes: its state is in a database, and dister compares both versions`;

const PROCESS = z.strictObject(
  {
    command: z.union([z.string(), z.array(z.string())], "each process type needs a command, such as: node server.js"),
    ...fieldsOf(PROCESS_SETTINGS),
  },
  "a process type must have settings, such as: { command: node server.js }",
);

const FILE = z.strictObject(
  {
    service: z.string("service must name the application, such as: service: shop"),
    hosts: z.custom((given) => [given].flat().length > 0 && [given].flat().every(isSshHost), HOSTS_RULE).optional(),
    processes: z.record(z.string(), PROCESS, "processes must list the process types by name, such as web"),
    ...fieldsOf(SHARED_SETTINGS),
  },
  "the file must contain settings, such as service and processes",
);

/**
 * Parses the text of a dister.yaml.
 * @param name - the name of the file, for errors.
 * @throws DisterError `DISTER_ERR_INVALID` with a message such as `dister.yaml:7: …`, and the `line` in its details.
 */
export function parseDeployFile(text: string, name = "dister.yaml"): DeployFile {
  const lines = new LineCounter();
  const invalid = (offset: number, problem: string): DisterError => {
    const line = Math.max(1, lines.linePos(offset).line);
    return new DisterError("DISTER_ERR_INVALID", { line }, { message: `${name}:${line}: ${problem}` });
  };
  if (text.length > FILE_CHARS_MAX) throw invalid(0, `the file has more than ${FILE_CHARS_MAX} characters`);
  // The failsafe schema leaves every value as text, so that YAML does not turn an argument such as 1.10 into another number.
  const document = parseDocument(text, { schema: "failsafe", lineCounter: lines, prettyErrors: false });
  const [malformed] = [...document.errors, ...document.warnings];
  if (malformed !== undefined) throw invalid(malformed.pos[0], malformed.message);
  const content = contentOf(document, invalid);
  const parsed = FILE.safeParse(content);
  if (!parsed.success) {
    const { issues } = parsed.error;
    // A misspelled name explains a missing one, so it goes first.
    const issue = issues.find(({ code }) => code === "unrecognized_keys") ?? issues[0]!;
    if (issue.code !== "unrecognized_keys") throw invalid(offsetOf(document, issue.path), issue.message);
    const unknown = issue.keys[0]!;
    throw invalid(offsetOf(document, [...issue.path, unknown]), unknownText(unknown, issue.path.length === 0));
  }
  const { service, hosts: _hosts, processes, ...shared } = parsed.data;
  const wrongName = applicationProblem(service);
  if (wrongName !== undefined) throw invalid(offsetOf(document, ["service"]), wrongName);
  if (Object.keys(processes).length === 0)
    throw invalid(offsetOf(document, ["processes"]), "processes must list at least one process type");
  // The names come from the content, because zod drops the name `__proto__` without a word.
  const names = Object.keys((content as { processes: object }).processes);
  const types = names.map((type) => [type, withStoredNames(processes[type]!)]);
  const settings = { ...withStoredNames(shared), processes: Object.fromEntries(types) } as Settings;
  const problem = settingsProblem(settings);
  if (problem === undefined && settings.strategy === undefined) throw invalid(0, NO_STRATEGY);
  if (problem === undefined) return { service, settings };
  // The second name of a path is a process type, which is written as it is.
  const path = problem.path.map((part, at) => (at === 1 ? part : writtenName(part)));
  throw invalid(offsetOf(document, path), problem.message);
}

/** Returns the JSON Schema of dister.yaml, for editors. */
export function deployFileSchema(): object {
  const command = {
    description: "A shell command, or a list of a program and its arguments",
    type: ["string", "array"],
    items: { type: ["string", "number"] },
  };
  const process = closed(["command"], { command, ...propertiesOf(PROCESS_SETTINGS) });
  return {
    $schema: "http://json-schema.org/draft-07/schema#",
    title: "dister.yaml",
    ...closed(["service", "strategy", "processes"], {
      service: { description: "The name of the application", type: "string" },
      hosts: {
        description: "The machines that commands reach by SSH, such as deploy@vm1.example.com",
        type: ["array", "string"],
        pattern: SSH_HOST.source,
        items: { type: "string", pattern: SSH_HOST.source },
      },
      processes: {
        description: "The process types by name",
        type: "object",
        propertyNames: { pattern: PROCESS_TYPE.source },
        additionalProperties: process,
      },
      ...propertiesOf(SHARED_SETTINGS),
    }),
  };
}

function closed(required: readonly string[], properties: object): object {
  return { type: "object", required, additionalProperties: false, properties };
}

function propertiesOf(table: SettingTable): object {
  const entries = Object.entries(table).map(([name, { kind, list, description }]) => {
    const schema = list
      ? { anyOf: [{ type: "array", items: kind.schema }, { type: ["string", "number"] }] }
      : kind.schema;
    return [writtenName(name), { description, ...schema }];
  });
  return Object.fromEntries(entries);
}

function fieldsOf(table: SettingTable): Record<string, z.ZodType> {
  const entries = Object.entries(table).map(([name, setting]) => [
    writtenName(name),
    fieldOf(writtenName(name), setting),
  ]);
  return Object.fromEntries(entries);
}

function fieldOf(name: string, setting: Setting): z.ZodType {
  const { kind, list } = setting;
  const message = `${name} must be ${kind.expected}`;
  const value = z
    .string(message)
    .transform((given) => readSetting(setting, given))
    .refine((read) => read !== undefined, message);
  if (list === undefined) return value.optional();
  const itemsOf = (given: unknown): unknown => {
    if (typeof given !== "string") return given;
    return list === "commas" ? given.split(",").map((item) => item.trim()) : [given];
  };
  return z.preprocess(itemsOf, z.array(value, message)).optional();
}

function contentOf(document: Document, invalid: (offset: number, problem: string) => DisterError): unknown {
  try {
    return document.toJS();
  } catch (error) {
    // An alias has no anchor, or the aliases would expand to a huge value.
    throw invalid(0, (error as Error).message);
  }
}

function withStoredNames(values: object): object {
  const storedName = (name: string): string =>
    name.replace(/-([a-z])/g, (_all, letter: string) => letter.toUpperCase());
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [storedName(name), value]));
}

/** Returns where the last existing part of a path is written. */
function offsetOf(document: Document, path: readonly PropertyKey[]): number {
  const parent = document.getIn(path.slice(0, -1), true);
  const name = path.at(-1);
  const node = isMap(parent) ? parent.items.find(({ key }) => isScalar(key) && key.value === name)?.key : undefined;
  if (isNode(node)) return node.range![0];
  const item = isSeq(parent) ? parent.items[Number(name)] : undefined;
  if (isNode(item)) return item.range![0];
  return path.length === 0 ? 0 : offsetOf(document, path.slice(0, -1));
}

function unknownText(name: string, isAtTop: boolean): string {
  const shared = Object.keys(SHARED_SETTINGS).map(writtenName);
  const ofProcess = ["command", ...Object.keys(PROCESS_SETTINGS).map(writtenName)];
  if (name === "host")
    return 'there is no setting "host". Name the machines for SSH in hosts, or give an address to "dister run" as --host';
  if (OF_THE_MACHINE.includes(name)) return `${name} belongs to a machine. Give it to "dister run" as --${name}`;
  if (isAtTop && ofProcess.includes(name)) return `${name} belongs to a process type, below processes`;
  if (!isAtTop && shared.includes(name)) return `${name} belongs at the top of the file`;
  if (name === "env") return 'the file contains no variables. Set them with "dister env set"';
  const known = isAtTop ? ["service", "hosts", "processes", ...shared] : ofProcess;
  return `there is no setting ${JSON.stringify(name)}. The settings here are ${known.join(", ")}`;
}
