// The shared directory lies beside the releases, so it moves with `cwd`, with the variables in `cwd`, and with the base directory.

import { existsSync, opendirSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { shownWord } from "@dister/model/text";
import { replaceFile } from "@dister/types/internal/files";
import type { ProcessSpec } from "../core/program.ts";
import { maskedLines } from "./masking.ts";
import { ignoreMissing } from "./release-directory.ts";

/** Remembers the shared directory of the last version that has worked, so that no other version starts without its data. */
export class SharedPlace {
  readonly #record: string;

  /** @param record - the file that contains the path of the shared directory. */
  constructor(record: string) {
    this.#record = record;
  }

  /**
   * @param directory - the shared directory of the version.
   * @throws Error if the version would leave data behind. The message has the command that moves the data.
   */
  check(directory: string, spec: ProcessSpec): void {
    const before = this.#read();
    if (before === undefined || !hidesData(before, directory, spec)) return;
    // Mask the paths one by one, because masking shortens a line, and the command must stay whole.
    const [from, to, parent] = maskedLines([before, directory, dirname(directory)], spec.variables).map(shownWord);
    // The releases on disk have links into the old directory, so a rollback needs a link in its place.
    const command = `mkdir -p ${parent} && mv ${from} ${to} && ln -s ${to} ${from}`;
    const first = existsSync(directory) ? `move ${to} out of the way, ` : "";
    throw new Error(
      `the shared data is in ${from}, but this version would use ${to}. Go back to the earlier cwd, or stop the program, ${first}and run: ${command}`,
    );
  }

  /** Records the shared directory of a version that has worked, unless {@link check} refuses that directory now. */
  async remember(directory: string, spec: ProcessSpec): Promise<void> {
    if (!spec.program.releases.shared?.length) return;
    const before = this.#read();
    if (before === directory || (before !== undefined && hidesData(before, directory, spec))) return;
    await replaceFile(this.#record, directory, { mode: 0o600 });
  }

  #read(): string | undefined {
    try {
      return readFileSync(this.#record, "utf8");
    } catch (error) {
      return ignoreMissing(error as NodeJS.ErrnoException);
    }
  }
}

function hidesData(before: string, after: string, { program }: ProcessSpec): boolean {
  return (program.releases.shared ?? []).some((path) => {
    const [from, to] = [join(before, path), join(after, path)];
    if (from === to || !existsSync(from) || isEmpty(from)) return false;
    return !existsSync(to) || realpathSync(from) !== realpathSync(to);
  });
}

/** Reads only one entry, because a directory of uploads can have millions. */
function isEmpty(path: string): boolean {
  const directory = opendirSync(path);
  try {
    return directory.readSync() === null;
  } finally {
    directory.closeSync();
  }
}
