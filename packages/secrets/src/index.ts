/**
 * Encrypts (seals) the values of environment variables with a public key, and decrypts (opens) them with the private keys on this
 * machine.
 */

export { type OpenOptions, openVariables } from "./open.ts";
export {
  type KeyFile,
  keyDirectories,
  keyFileName,
  keyFiles,
  readPrivateKey,
  SYSTEM_KEY_DIRECTORY,
} from "./private-keys.ts";
export { createPrivateKey, keyIdOf, publicKeyOf, type Secret, seal } from "./sealing.ts";
