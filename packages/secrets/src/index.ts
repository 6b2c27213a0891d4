/** Seals the values of an environment for a key pair, and opens them with the private keys of this machine. */

export { type OpenOptions, openEnvironment, openVariables } from "./open.ts";
export {
  type KeyFile,
  keyFileName,
  keyFiles,
  keyFolders,
  readPrivateKey,
  SYSTEM_KEY_FOLDER,
} from "./private-keys.ts";
export { createPrivateKey, keyIdOf, publicKeyOf, type Secret, seal } from "./sealing.ts";
