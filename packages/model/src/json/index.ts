/** Parses the JSON that users write. */

export { type JsonFileOptions, parseJsonFile } from "./json-file.ts";
