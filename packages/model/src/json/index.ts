/** Finds a key that occurs twice in a JSON text. */

export { type RepeatedKey, repeatedKey, repeatedKeyText } from "./repeated-key.ts";
