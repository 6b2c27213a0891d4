import { applyEdits, findNodeAtLocation, modify, parseTree } from "jsonc-parser";

/**
 * Changes one setting in the text of a dister.json, and keeps its comments. A key that is there keeps its spelling, because the
 * daemon refuses two spellings of one key.
 * @param key - the path of the setting, such as `Api.host`.
 */
export function withSetting(text: string, key: string, value: unknown): string {
  const root = parseTree(text)!;
  const path: string[] = [];
  for (const name of key.split(".")) {
    const written = findNodeAtLocation(root, path)?.children?.map(({ children }) => String(children?.[0]?.value));
    path.push(written?.find((one) => one.toLowerCase() === name.toLowerCase()) ?? name);
  }
  return applyEdits(text, modify(text, path, value, { formattingOptions: { insertSpaces: true, tabSize: 2 } }));
}
