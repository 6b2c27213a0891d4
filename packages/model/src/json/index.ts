/** Finds a key that occurs twice in a JSON text. */

export { type JsonFileOptions, parseJsonFile } from "./json-file.ts";
export { type RepeatedKey, repeatedKey, repeatedKeyText } from "./repeated-key.ts";
