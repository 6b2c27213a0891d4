import { DisterError } from "@dister/types";

/** Returns the current token; empty for none. */
export type TokenSource = () => string;

/** Time after which a token file is read again. */
const REREAD_MS = 1_000;

/** Absent in browsers. */
const { process: nodeJs } = globalThis as {
  process?: {
    readonly env: Readonly<Record<string, string | undefined>>;
    getBuiltinModule(name: "node:fs"): { readFileSync(path: string, encoding: "utf8"): string };
  };
};

/**
 * The token in the file `DISTER_TOKEN_FILE`, otherwise `DISTER_TOKEN`. A changed file takes effect within a second; while it is
 * missing or empty, its last token is used.
 * @param env - default: that of this Node.js program.
 */
export function tokenFromEnvironment(env = nodeJs?.env ?? {}): TokenSource {
  const path = env["DISTER_TOKEN_FILE"];
  if (!path || nodeJs === undefined) return () => env["DISTER_TOKEN"] ?? "";
  let [token, readMs] = ["", 0];
  return () => {
    if (token !== "" && performance.now() - readMs < REREAD_MS) return token;
    readMs = performance.now();
    let problem = "empty";
    try {
      token = nodeJs.getBuiltinModule("node:fs").readFileSync(path, "utf8").trim() || token;
    } catch (error) {
      problem = String((error as { code?: string }).code);
    }
    if (token !== "") return token;
    const details = { field: "DISTER_TOKEN_FILE", got: `${path} (${problem})`, allowed: "a file with a token" };
    throw new DisterError("DISTER_ERR_INVALID", details);
  };
}
