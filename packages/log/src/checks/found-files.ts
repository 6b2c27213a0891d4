import { join } from "node:path";
import { DisterError, type FileHandle } from "@dister/types";
import { invariant } from "@dister/types/internal";
import type { LogContext } from "../files/log-context.ts";
import { baseIndexOf, type LogIdentity } from "../format/file-header.ts";
import { RecordWindow } from "../format/record-window.ts";
import { type BeginningFault, corruptAt, type FileBeginning, findBeginning } from "./file-check.ts";

/** A file with an intact first record. */
export interface IntactFile {
  readonly path: string;
  readonly baseIndex: number;
  readonly beginning: FileBeginning;
}

/** A file with an unreadable first record: only its name is known. */
export interface UnreadableFile {
  readonly path: string;
  readonly baseIndex: number;
  readonly fault: BeginningFault;
}

export type FoundFile = IntactFile | UnreadableFile;

export function isIntact(file: FoundFile): file is IntactFile {
  return "beginning" in file;
}

/**
 * Reads the first record of every file, in the order of their names.
 * @throws DisterError `DISTER_ERR_LOG_CORRUPT` for a header that contradicts the file name; `DISTER_ERR_NEWER`;
 *   `DISTER_ERR_IDENTITY` for the log of another node.
 */
export function findFiles({ fileSystem, directory, identity, tuning }: LogContext): FoundFile[] {
  const found: FoundFile[] = [];
  for (const name of fileSystem.list(directory)) {
    const baseIndex = baseIndexOf(name);
    if (baseIndex === undefined) continue;
    const path = join(directory, name);
    const beginning = withReader(fileSystem.open(path, "read"), (window) =>
      findBeginning(window, tuning.entriesPerFile),
    );
    if ("reason" in beginning) {
      if (!beginning.isDamage) throw corruptAt(path, beginning.offset, beginning.reason);
      found.push({ path, baseIndex, fault: beginning });
      continue;
    }
    const { header } = beginning;
    if (header.baseIndex !== baseIndex) {
      const reason = `the file header has base index ${header.baseIndex}, the file name ${baseIndex}`;
      throw corruptAt(path, header.dataOffset, reason);
    }
    checkIdentity(header, identity);
    found.push({ path, baseIndex, beginning });
  }
  return found;
}

function checkIdentity(found: LogIdentity, expected: LogIdentity): void {
  const refuse = (what: string, got: string, own: string): never => {
    throw new DisterError("DISTER_ERR_IDENTITY", { reason: `its log belongs to ${what} ${got}, not ${own}` });
  };
  if (found.nodeId !== expected.nodeId) refuse("node", found.nodeId, expected.nodeId);
  if (found.group !== expected.group) refuse("group", found.group, expected.group);
  if (found.clusterId !== expected.clusterId && found.clusterId !== "" && expected.clusterId !== "") {
    refuse("cluster", found.clusterId, expected.clusterId);
  }
}

/**
 * Returns the files that make up the current log. A reset starts a new generation, and makes its new file durable before it
 * removes the old files, so files of an older generation are obsolete. An unreadable file counts as current if it comes after the
 * first file.
 * @throws DisterError `DISTER_ERR_LOG_CORRUPT` if the first file is unreadable.
 */
export function newestGeneration(found: readonly FoundFile[]): [first: IntactFile, ...rest: FoundFile[]] {
  const intact = found.filter(isIntact);
  const newest = Math.max(...intact.map(({ beginning }) => beginning.header.generation));
  const current = found.filter((file) => !isIntact(file) || file.beginning.header.generation === newest);
  const [first, ...rest] = current;
  invariant(first !== undefined, "a file is unreadable or has the newest generation");
  if (isIntact(first)) return [first, ...rest];
  throw corruptAt(first.path, first.fault.offset, first.fault.reason);
}

export function withReader<T>(handle: FileHandle, run: (window: RecordWindow) => T, pieceBytes?: number): T {
  try {
    return run(new RecordWindow(handle, pieceBytes));
  } finally {
    handle.close();
  }
}
