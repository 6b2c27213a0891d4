import { dirname, join } from "node:path";
import { retry } from "@dister/model/scheduling";
import { type ApiOptions, IdentityFile, type MemberNode } from "@dister/server";
import { newToken, ROOT_TOKEN } from "@dister/server/internal";
import { decodeCommand, encodeCommand } from "@dister/store";
import { type Clock, type Command, type FileSystem, isDisterError, type Logger, type Rng } from "@dister/types";
import { FIRST_TOKEN_FILE } from "@dister/types/internal";
import { dataDirectories, LOCK_NAME, unusable } from "./data-directories.ts";
import type { OfflineParts } from "./offline-parts.ts";

/**
 * The file that holds a command to add a token. The command goes through the log at the next start, because changing the state of
 * one member directly would make it differ from the others.
 */
const FILE_NAME = "token-reset";

/**
 * Creates a token with all rights, which the stopped member adds to its cluster after the next start. Other tokens remain valid.
 * @throws DisterError `DISTER_ERR_LOCKED` while the node runs, `DISTER_ERR_IDENTITY` without the data of a member.
 */
export function resetToken({ fileSystem, rng }: OfflineParts, savePath: string): { id: string; secret: string } {
  const { directory } = dataDirectories(savePath);
  if (!IdentityFile.read(fileSystem, directory).clusterId)
    throw unusable(`${directory} does not contain the data of a member`);
  const unlock = fileSystem.lock(join(directory, LOCK_NAME));
  try {
    const { token, secret } = newToken(rng);
    const command: Command = { type: "tokenAdd", token, isFirst: false };
    const path = join(directory, FILE_NAME);
    if (fileSystem.exists(path)) fileSystem.remove(path);
    const file = fileSystem.open(path, "create");
    file.writeAt([encodeCommand({ requestId: token.id, timeMs: 0, wallMs: 0, command })], 0);
    file.datasyncNow();
    file.close();
    fileSystem.syncDirectory(directory);
    return { id: token.id, secret };
  } finally {
    unlock();
  }
}

interface PendingTokenParts {
  readonly fileSystem: FileSystem;
  readonly node: Pick<MemberNode, "write">;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly logger: Logger;
  readonly audit: ApiOptions["audit"];
}

/**
 * Adds the tokens that `dister init` and {@link resetToken} have left in files, as soon as the cluster has a leader. Never
 * rejects.
 */
export async function addPendingTokens(
  parts: PendingTokenParts,
  directory: string,
  signal: AbortSignal,
): Promise<void> {
  const { node, clock, logger, audit } = parts;
  const record = (call: string, id: string): void =>
    audit?.({ wallMs: clock.wallMs(), token: null, address: "", call, names: [id], outcome: "ok", isRefused: false });

  await useOnce({ ...parts, signal }, join(dirname(directory), FIRST_TOKEN_FILE), async (bytes) => {
    const [id = "", hash = ""] = bytes.toString().trim().split(" ");
    try {
      await node.write({ type: "tokenAdd", token: { ...ROOT_TOKEN, id, hash }, isFirst: true });
      record("init", id);
    } catch (error) {
      // The cluster already has tokens, for example from a backup.
      if (!isDisterError(error, "DISTER_ERR_CONFLICT")) throw error;
    }
  });
  await useOnce({ ...parts, signal }, join(directory, FILE_NAME), async (bytes) => {
    const { command, requestId } = decodeCommand(bytes);
    await node.write(command);
    record("token reset", requestId);
    logger.warn("token added by a reset", { token: requestId });
  });
}

/** If the file exists, passes its content to `use` until that succeeds, and then removes the file. */
async function useOnce(
  { fileSystem, clock, rng, logger, signal }: PendingTokenParts & { readonly signal: AbortSignal },
  path: string,
  use: (bytes: Buffer) => Promise<void>,
): Promise<void> {
  const attempt = async (): Promise<void> => {
    if (!fileSystem.exists(path)) return;
    const file = fileSystem.open(path, "read");
    const bytes = Buffer.alloc(file.size());
    file.readAt(bytes, 0);
    file.close();
    await use(bytes);
    await fileSystem.background.remove(path);
    await fileSystem.background.syncDirectory(dirname(path));
  };
  try {
    await retry(attempt, { clock, rng, signal, isRepeated: (error) => isDisterError(error) && error.retryable });
  } catch (error) {
    if (!signal.aborted) logger.error("token reset failed", { path, error });
  }
}
