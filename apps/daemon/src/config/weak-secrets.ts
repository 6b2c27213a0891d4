import { type Config, DisterError } from "@dister/types";
import { SECRET_KEYS, secretList } from "./secrets.ts";

/** Any host to which a node connects can try to guess its secret offline. */
const KEY_CHARS_MIN = 16;
/** A key in base64 can start with `//` or `--`, but it has no white space. */
const COMMENT = /^(?:[#;]|(?:\/\/|--)\S*\s)/;

/**
 * Refuses a key that others could guess: a short one, or a comment in a file. Skipping it instead would change the key of a running
 * cluster. The error does not quote the key.
 * @param config - with the keys from the secret files.
 * @throws DisterError `DISTER_ERR_CONFIG`.
 */
export function assertStrongSecrets(config: Config): void {
  for (const key of SECRET_KEYS) {
    const file = config[`${key}File`];
    for (const [at, secret] of secretList(config[key]).entries()) {
      const isComment = file !== "" && COMMENT.test(secret);
      if (!isComment && secret.length >= KEY_CHARS_MIN) continue;
      const place = file === "" ? `key ${at + 1} of ${key}` : `non-empty line ${at + 1} of ${file}`;
      const got = isComment ? "a comment" : `shorter than ${KEY_CHARS_MIN} characters`;
      const allowed = `random keys of at least ${KEY_CHARS_MIN} characters`;
      const message = `${place} is ${got}, and anyone who guesses it could join the cluster. ${rotationOf(key)}`;
      throw new DisterError("DISTER_ERR_CONFIG", { key, got, allowed }, { message });
    }
  }
}

function rotationOf(key: (typeof SECRET_KEYS)[number]): string {
  const keeping =
    key === "Secret"
      ? " Keep the weak key in a FormerSecretFile, because backups and the key of the CA may be encrypted with it."
      : "";
  return (
    `Create a key with "openssl rand -base64 32". If nodes run with the weak key, rotate it before you upgrade them: ` +
    `add the new key on all of them, then make it the first, and then take the weak key out, with restarts after each step.${keeping}`
  );
}
