// The files in which `dister run` keeps its state. Only their owner can read them, because they contain the variables.

import { readdirSync } from "node:fs";
import { mkdir, readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { unescape as decodePercents } from "node:querystring";
import { processOfService, serviceOfProcess } from "@dister/model";
import { parse } from "@dister/model/shape";
import { writeDurably } from "@dister/supervisor/internal";
import { isDisterError } from "@dister/types/internal";
import { assertPrivatePath, readPrivateFile, systemClock } from "@dister/types/internal/system";
import { ORDER, type Order } from "./local-state.ts";
import { parseRunState, type RunState, StateKeeper } from "./state-keeper.ts";

/** Identifies one `dister run` on a machine. */
export interface RunName {
  readonly service: string;
  readonly type: string;
  /** Distinguishes a second instance of the same type. */
  readonly name?: string | undefined;
}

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
 * @throws DisterError `DISTER_ERR_CONFIG` if another user can change the file, and so choose what the program runs.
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
    const state = parseRunState(readPrivateFile(path));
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
  return writePrivately(orderPath(path), JSON.stringify(order));
}

/** Returns the order beside a state file. An order that another user could have written is ignored. */
export async function readOrder(path: string): Promise<Order | undefined> {
  try {
    const text = await readFile(orderPath(path), "utf8");
    assertPrivatePath(orderPath(path));
    return parse(ORDER, text);
  } catch {
    return undefined;
  }
}

function orderPath(path: string): string {
  return path.replace(/\.json$/, ".rollback");
}

async function writePrivately(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  assertPrivatePath(dirname(path));
  await writeDurably(path, text, 0o600);
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory).sort();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}
