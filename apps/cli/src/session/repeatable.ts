import { isDisterError } from "@dister/types";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";

/**
 * Returns the result of a write that can be repeated without a request id. If its outcome is unknown, the cause, such as an
 * unreachable node, is the more useful error.
 */
export async function repeatable<T>(write: Promise<T>): Promise<T> {
  try {
    return await write;
  } catch (error) {
    const cause = isDisterError(error, "DISTER_ERR_UNKNOWN_OUTCOME") ? error.cause : undefined;
    if (!isDisterError(cause)) throw error;
    if (cause.code === "DISTER_ERR_PEER_UNREACHABLE") throw cause;
    // The exit code of the cause would mean that the write is not applied.
    const message = `the write may or may not have been applied; it is safe to repeat the command. Cause: ${cause.message}`;
    throw new CommandError(cause.code, message, EXIT.unknown);
  }
}
