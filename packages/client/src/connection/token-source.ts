import { fileProblem } from "@dister/model/text";
import { DisterError } from "@dister/types";
import type { Platform } from "./platform.ts";

/** Returns the current token; empty for none. */
export type TokenSource = () => string;

/** Time after which a token file is read again. */
const REREAD_MS = 1_000;

/**
 * The token in the file `DISTER_TOKEN_FILE`, otherwise `DISTER_TOKEN`. A changed file takes effect within a second; while it is
 * missing or empty, its last token is used.
 */
export function tokenFromEnvironment(platform: Platform): TokenSource {
  const { env, clock } = platform;
  const path = env["DISTER_TOKEN_FILE"];
  if (!path) return () => env["DISTER_TOKEN"] ?? "";
  let token = "";
  let readMs = 0;
  return () => {
    if (token !== "" && clock.nowMs() - readMs < REREAD_MS) return token;
    readMs = clock.nowMs();
    let problem = "empty";
    try {
      token = platform.readFile(path).trim() || token;
    } catch (error) {
      problem = fileProblem(error);
    }
    if (token !== "") return token;
    const details = { field: "DISTER_TOKEN_FILE", got: `${path} (${problem})`, allowed: "a file with a token" };
    throw new DisterError("DISTER_ERR_INVALID", details);
  };
}
