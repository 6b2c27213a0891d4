/** Text that people read or type: files, durations, sizes, command lines, and base64. */

export { fromBase64, toBase64 } from "./base64.ts";
export {
  argumentsText,
  type CommandOptions,
  commandLine,
  printCommand,
  putCommand,
  shellQuoted,
  shownWord,
} from "./command-line.ts";
export { formatDuration, parseDuration, UNITS_MS } from "./duration.ts";
export { argumentsProblem, decodeText, fileProblem, invalidFile, isInvalidFile, lineAt } from "./file-text.ts";
export { staleBackupText } from "./stale-backup.ts";
export { MEMBER_EVENT_TEXTS, problemText, quorumText } from "./status-texts.ts";
export { bytesText, countText, durationText, numberText } from "./units.ts";
