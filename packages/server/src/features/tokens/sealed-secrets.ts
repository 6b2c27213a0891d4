// The secret of a token from the Consul API can be read back. It is encrypted with the sealing key of the cluster, and that key with
// the `Secret`. So a rotation of the `Secret` changes one value, however many tokens there are.

import { createCipheriv, createDecipheriv, hkdfSync } from "node:crypto";
import { type Clock, DisterError, type Logger, type Rng, type StateReader } from "@dister/types";
import { type ConsulTokenSettings, newTokenSecret, type Token, tokenIdOf } from "@dister/types/internal";
import { tokenWith } from "../../dispatch/token-secret.ts";
import type { Writes } from "../../dispatch/writes.ts";

const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const CIPHER = "aes-256-gcm";

interface Parts {
  readonly state: Pick<StateReader, "access" | "onCommands">;
  readonly writes: Pick<Writes, "write">;
  readonly rng: Pick<Rng, "bytes">;
  readonly clock: Pick<Clock, "wallMs">;
  readonly logger: Logger;
}

/** Seals and opens the secrets of tokens. On the leader, it also keeps the sealing key encrypted with the first `Secret`. */
export class SealedSecrets {
  readonly #parts: Parts;
  /** The first one encrypts. The last is the empty one, with which a cluster without a `Secret` has encrypted. */
  readonly #secrets: readonly string[];
  #isLeader = false;
  /** The stored sealing key that this node has last reviewed as the leader. */
  #reviewed: string | undefined;
  #stopListening: (() => void) | undefined;

  constructor(parts: Parts, secrets: { readonly current: readonly string[]; readonly former: readonly string[] }) {
    this.#parts = parts;
    this.#secrets = [secrets.current[0] ?? "", ...secrets.current.slice(1), ...secrets.former, ""];
  }

  start(): void {
    this.#stopListening = this.#parts.state.onCommands(() => this.#review());
  }

  statusChanged({ role }: { readonly role: string }): void {
    this.#isLeader = role === "leader";
    this.#review();
  }

  stop(): void {
    this.#isLeader = false;
    this.#stopListening?.();
  }

  /** Returns the record of a new token, which is its own owner. @throws DisterError as {@link secretOf}, and as a write. */
  async newToken({ description, isLocal, ...settings }: ConsulTokenSettings): Promise<Token> {
    const { rng, clock } = this.#parts;
    const key = await this.#keyForSealing();
    const secret = newTokenSecret(rng);
    const sealed = seal(Buffer.from(secret), key, rng);
    const consul = { description, isLocal, createdMs: clock.wallMs(), createIndex: 0, sealed };
    return tokenWith(secret, { ...settings, name: `consul:${tokenIdOf(secret)}`, rules: [], consul });
  }

  /** @throws DisterError `DISTER_ERR_CONFIG` if no configured secret opens it. */
  secretOf({ consul }: Token): string | undefined {
    if (consul === undefined) return undefined;
    const key = this.#key();
    const secret = key && open(consul.sealed, key);
    if (secret === undefined) throw notOpened();
    return secret.toString();
  }

  #key(): Buffer | undefined {
    const { sealingKey } = this.#parts.state.access();
    if (sealingKey === undefined) return undefined;
    return this.#secrets.map((secret) => open(sealingKey, keyOf(secret))).find((key) => key !== undefined);
  }

  /** Creates the key if there is none, or if it is lost and has sealed nothing. */
  async #keyForSealing(): Promise<Buffer> {
    const { state, rng } = this.#parts;
    const known = this.#key();
    if (known !== undefined) return known;
    const { tokens, sealingKey = "" } = state.access();
    if (sealingKey !== "" && Iterator.from(tokens.values()).some(({ consul }) => consul !== undefined))
      throw notOpened();
    await this.#store(rng.bytes(KEY_BYTES), sealingKey);
    // Another server may have been first.
    const stored = this.#key();
    if (stored === undefined) throw notOpened();
    return stored;
  }

  #review(): void {
    if (!this.#isLeader) return;
    const { sealingKey } = this.#parts.state.access();
    if (sealingKey === undefined || sealingKey === this.#reviewed) return;
    this.#reviewed = sealingKey;
    if (open(sealingKey, keyOf(this.#secrets[0]!)) !== undefined) return;
    const key = this.#key();
    if (key === undefined) {
      this.#parts.logger.error("cannot open the secrets of tokens", { reason: notOpened().message });
      return;
    }
    // This runs while the state applies entries, which must end before the next write begins.
    Promise.resolve()
      .then(() => this.#store(key, sealingKey))
      .catch(() => {
        this.#reviewed = undefined;
      });
  }

  async #store(key: Uint8Array, replaces: string): Promise<void> {
    const { writes, rng } = this.#parts;
    await writes.write({ type: "sealingKeySet", key: seal(key, keyOf(this.#secrets[0]!), rng), replaces });
  }
}

function keyOf(secret: string): Buffer {
  return Buffer.from(hkdfSync("sha256", secret, "", "dister sealing key", KEY_BYTES));
}

/** Returns the nonce, the encrypted bytes, and the tag, in base64. */
function seal(plain: Uint8Array, key: Uint8Array, rng: Pick<Rng, "bytes">): string {
  const nonce = rng.bytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce);
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]).toString("base64");
}

/** Returns undefined for another key. */
function open(sealed: string, key: Uint8Array): Buffer | undefined {
  const bytes = Buffer.from(sealed, "base64");
  try {
    const decipher = createDecipheriv(CIPHER, key, bytes.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
    decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
    return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
  } catch {
    return undefined;
  }
}

function notOpened(): DisterError {
  const got = "no key that decrypts the secrets of tokens";
  const message =
    "the configured Secret cannot decrypt the secrets of the tokens from the Consul API. Put the former Secret into a file, and name that file as FormerSecretFile. If it is lost, revoke these tokens";
  return new DisterError(
    "DISTER_ERR_CONFIG",
    { key: "Secret", got, allowed: "the Secret of the cluster" },
    { message },
  );
}
