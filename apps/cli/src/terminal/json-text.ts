/**
 * Parses JSON.
 * @param firstLine - the number of the line in which the text starts.
 * @returns the value, or the position of the error. The message of `JSON.parse` is not used, because it quotes the text, which
 * can contain a password.
 */
export function readJson(text: string, firstLine = 1): { readonly value: unknown } | { readonly error: string } {
  const read = parsed(text);
  if ("value" in read) return read;
  const [, line, column] = /\(line (\d+) column (\d+)\)$/.exec(read.message) ?? [];
  if (line !== undefined) return { error: `line ${Number(line) + firstLine - 1}, column ${column}` };
  return { error: isUnexpected(text) ? placeOf(text, firstUnexpected(text), firstLine) : "unexpected end" };
}

/** Returns true if `JSON.parse` fails with "Unexpected token". Unlike most of its errors, that one includes no position. */
function isUnexpected(text: string): boolean {
  const read = parsed(text);
  return "message" in read && read.message.startsWith("Unexpected token");
}

/** Position of the first unexpected token: a binary search for the shortest prefix that fails because of it. */
function firstUnexpected(text: string): number {
  let low = 0;
  let high = text.length;
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (isUnexpected(text.slice(0, middle))) high = middle;
    else low = middle;
  }
  return low;
}

function placeOf(text: string, position: number, firstLine: number): string {
  const lines = text.slice(0, position).split("\n");
  return `line ${lines.length + firstLine - 1}, column ${lines.at(-1)!.length + 1}`;
}

function parsed(text: string): { readonly value: unknown } | { readonly message: string } {
  try {
    return { value: JSON.parse(text) };
  } catch (error) {
    return { message: (error as Error).message };
  }
}
