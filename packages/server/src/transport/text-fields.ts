/** The fields of a JSON object whose values are all texts. */
export class TextFields {
  readonly entries: readonly (readonly [name: string, text: string])[];

  constructor(entries: readonly (readonly [name: string, text: string])[]) {
    this.entries = entries;
  }
}

/** A string without control characters, with the white space around it. The group is its content, with escapes. */
const STRING = /[ \t\r\n]*"([ !#-[\]-\uffff]*(?:\\.[ !#-[\]-\uffff]*)*)"[ \t\r\n]*/y;

/**
 * Parses `{"name":"text",…}` several times faster than `JSON.parse`, for which every new name is a new kind of object.
 * @returns undefined for all other text; parse it with `JSON.parse`.
 * @throws SyntaxError for an invalid escape.
 */
export function parseTextFields(json: string): TextFields | undefined {
  const entries: [string, string][] = [];
  let at = 0;
  for (let before = "{"; json[at] === before; before = ",") {
    const name = stringAt(json, at + 1);
    if (name === undefined || json[STRING.lastIndex] !== ":") return undefined;
    const text = stringAt(json, STRING.lastIndex + 1);
    if (text === undefined) return undefined;
    entries.push([name, text]);
    at = STRING.lastIndex;
  }
  return json[at] === "}" && at === json.length - 1 && at > 0 ? new TextFields(entries) : undefined;
}

function stringAt(json: string, at: number): string | undefined {
  STRING.lastIndex = at;
  const content = STRING.exec(json)?.[1];
  return content?.includes("\\") ? JSON.parse(`"${content}"`) : content;
}
