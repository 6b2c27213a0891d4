// The files in which `dister run` keeps its state. Only their owner can read them, because they contain the variables.

import { readdirSync } from "node:fs";
import { mkdir, readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { unescape as decodePercents } from "node:querystring";
import { processOfService, serviceOfProcess } from "@dister/model/deploys";
import { integer, object, orNothing, parse } from "@dister/model/shape";
import { DisterError, isDisterError } from "@dister/types";
import { assertPrivatePath, readPrivateFile, replaceFile } from "@dister/types/internal/files";
import { systemClock } from "@dister/types/system";
import { ORDER, type Order } from "./local-state.ts";
import { FORMAT, fileText, parseRunState, type RunState, StateKeeper } from "./state-keeper.ts";

/** Identifies one `dister run` on a machine. */
export interface RunName {
  readonly service: string;
  readonly type: string;
  /** Distinguishes a second instance of the same type. */
  readonly name?: string | undefined;
}

const HEADER = object({ format: orNothing(integer()) });

export function statePath(directory: string, { service, type, name }: RunName): string {
  const parts = [serviceOfProcess(service, type), ...(name === undefined ? [] : [name])];
  return join(directory, `${parts.map(encodeURIComponent).join("+")}.json`);
}

/** Returns the state files of all process types and instances of an application. */
export function findStateFiles(
  directories: readonly string[],
  service: string,
): (RunName & { readonly path: string })[] {
  return directories.flatMap((directory) =>
    namesIn(directory).flatMap((file) => {
      const [registered = "", name] = file
        .replace(/\.json$/, "")
        .split("+")
        .map((part) => decodePercents(part));
      const found = { service, type: processOfService(registered).type, name };
      return statePath(directory, found) === join(directory, file) ? [{ ...found, path: join(directory, file) }] : [];
    }),
  );
}

/**
 * Opens the state file of one `dister run`. A missing or damaged file counts as empty.
 * @throws DisterError `DISTER_ERR_CONFIG` if another user can change the file, and so choose what the program runs; or if the file
 * has the format of another release.
 */
export function openState(path: string, log: (line: string) => void): StateKeeper {
  const disk = {
    write: (text: string) => writePrivately(path, text),
    readOrder: () => readOrder(path),
    async removeOrder(id: string) {
      if ((await readOrder(path))?.id === id) await rm(orderPath(path), { force: true });
    },
  };
  return new StateKeeper({ disk, clock: systemClock, log }, readState(path, log));
}

/** @throws as {@link openState}. */
export function readState(path: string, log: (line: string) => void): RunState {
  try {
    const text = readPrivateFile(path);
    if (hasOtherFormat(text)) throw otherFormatError(path);
    const state = parseRunState(text);
    if (state === undefined) log(`ignoring the state file ${path}: it is damaged`);
    return state ?? {};
  } catch (error) {
    if (isDisterError(error)) throw error;
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "ENOENT") log(`ignoring the state file ${path}: ${code}`);
    return {};
  }
}

export function writeOrder(path: string, order: Order): Promise<void> {
  return writePrivately(orderPath(path), fileText(order));
}

/** Returns the order beside a state file. An order that another user could have written, or that has another format, is ignored. */
export async function readOrder(path: string): Promise<Order | undefined> {
  try {
    const text = await readFile(orderPath(path), "utf8");
    assertPrivatePath(orderPath(path));
    return hasOtherFormat(text) ? undefined : parse(ORDER, text);
  } catch {
    return undefined;
  }
}

/** Returns false for a text that is no JSON object, because such a file is only damaged. */
function hasOtherFormat(text: string): boolean {
  const header = parse(HEADER, text);
  return header !== undefined && header.format !== FORMAT;
}

function otherFormatError(path: string): DisterError {
  const message =
    `another release of dister has written the state file ${path}, and this release cannot read it. Nothing was changed. ` +
    "Use that release, or move the file away and start dister run again. It then takes its version from the cluster";
  return new DisterError("DISTER_ERR_CONFIG", {}, { message });
}

function orderPath(path: string): string {
  return path.replace(/\.json$/, ".rollback");
}

async function writePrivately(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  assertPrivatePath(dirname(path));
  await replaceFile(path, text, { mode: 0o600 });
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory).sort();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}
