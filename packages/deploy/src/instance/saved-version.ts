import { WEB } from "@dister/model/deploys";
import type { Version } from "../records/version.ts";
import { findStateFiles, readState } from "./state-files.ts";
import { runningVersion } from "./state-keeper.ts";

export interface SavedVersion {
  readonly version: Version;
  /** The process type that has saved it. */
  readonly type: string;
  /** The directory in which its processes run, if it has worked here. */
  readonly directory: string | undefined;
}

/**
 * Returns the version that an application runs on this machine, or undefined if none is saved in these directories. Call it as the
 * user of the service, and never as root in its place.
 * @throws DisterError `DISTER_ERR_CONFIG` if another user can change a state file.
 */
export function readSavedVersion(service: string, directories: readonly string[]): SavedVersion | undefined {
  const files = findStateFiles(directories, service).sort((a, b) => Number(b.type === WEB) - Number(a.type === WEB));
  const saved = files.flatMap(({ path, type }) => {
    const state = readState(path, () => {});
    const running = runningVersion(state);
    const version = running === undefined || running.isPurged ? state.localState?.head?.current : running;
    const directory = state.localState?.worked.find((one) => one.version.runId === version?.runId)?.directory;
    return version === undefined ? [] : { version, type, directory };
  });
  return saved.find(({ directory }) => directory !== undefined) ?? saved[0];
}
