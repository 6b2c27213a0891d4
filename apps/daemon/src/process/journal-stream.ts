import { fstatSync } from "node:fs";

/** Whether a descriptor of this process leads to the journal of systemd. @see systemd.exec(5), `$JOURNAL_STREAM` */
export function isJournalStream(descriptor: number, env: Readonly<Record<string, string | undefined>>): boolean {
  if (env["JOURNAL_STREAM"] === undefined) return false;
  const { dev, ino } = fstatSync(descriptor);
  return env["JOURNAL_STREAM"] === `${dev}:${ino}`;
}
