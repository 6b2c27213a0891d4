import { isDisterError } from "@dister/types";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError } from "../terminal/failure.ts";

/**
 * Awaits a write that is safe to repeat without a request id. If its outcome is unknown, this throws the underlying cause, such
 * as an unreachable node, which is more useful to the user.
 */
export async function repeatable<T>(write: Promise<T>): Promise<T> {
  try {
    return await write;
  } catch (error) {
    const cause = isDisterError(error, "DISTER_ERR_UNKNOWN_OUTCOME") ? error.cause : undefined;
    if (!isDisterError(cause)) throw error;
    if (cause.code === "DISTER_ERR_PEER_UNREACHABLE") throw cause;
    // Keep the exit code for an unknown outcome. The cause's own exit code would claim that the write was not applied.
    const message = `the write may or may not have been applied; it is safe to repeat the command. Cause: ${cause.message}`;
    throw new CommandError(cause.code, message, EXIT.unknown);
  }
}
