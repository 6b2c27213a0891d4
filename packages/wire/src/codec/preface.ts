import { createHmac, timingSafeEqual } from "node:crypto";
import { MessageReader } from "./message-reader.ts";
import { badMessage } from "./message-writer.ts";

/** Oldest and newest supported protocol version. */
export const PROTOCOL_VERSION_MIN = 5;
export const PROTOCOL_VERSION_MAX = 6;
/** From this protocol version on, two nodes that have a secret and no certificates start TLS after their proofs. */
export const SECRET_TLS_VERSION = 6;

/** Purposes of a connection. */
export const PURPOSE = Object.freeze({ hello: 1, raft: 2, repl: 3, snapshot: 4 } as const);
export type Purpose = keyof typeof PURPOSE;
const PURPOSES = Object.keys(PURPOSE) as Purpose[];

/** Size of the random nonce that each side contributes to a handshake. */
export const NONCE_BYTES = 32;
export const PREFACE_BYTES = 4 + NONCE_BYTES;
/** Size of a proof (HMAC-SHA256). */
export const PROOF_BYTES = 32;

/**
 * Credentials of a handshake: the secret of the servers, the secret of the client nodes, or none. Both sides of a
 * connection use the same one.
 */
export const CREDENTIAL = Object.freeze({ none: 0, server: 1, client: 2 } as const);
export type Credential = keyof typeof CREDENTIAL;
const CREDENTIALS = Object.keys(CREDENTIAL) as Credential[];

/** The first frame that each side sends in a handshake. */
export interface Preface {
  readonly versionMin: number;
  readonly versionMax: number;
  readonly purpose: Purpose;
  /** Which secret the sender uses. Unless it is `none`, the peer must prove that it knows the secret. */
  readonly credential: Credential;
  readonly nonce: Uint8Array;
}

export function encodePreface(preface: Preface): Uint8Array {
  const bytes = new Uint8Array(PREFACE_BYTES);
  bytes[0] = preface.versionMin;
  bytes[1] = preface.versionMax;
  bytes[2] = PURPOSE[preface.purpose];
  bytes[3] = CREDENTIAL[preface.credential];
  bytes.set(preface.nonce, 4);
  return bytes;
}

/** Decodes a preface. @throws DisterError `DISTER_ERR_MESSAGE`. */
export function decodePreface(bytes: Uint8Array): Preface {
  const input = new MessageReader(bytes);
  const versionMin = input.u8();
  const versionMax = input.u8();
  if (versionMin === 0 || versionMin > versionMax) throw badMessage(`versions ${versionMin} to ${versionMax}`);
  const number = input.u8();
  const purpose = PURPOSES.find((name) => PURPOSE[name] === number);
  if (purpose === undefined) throw badMessage(`purpose ${number} is unknown`);
  const credential = CREDENTIALS[input.u8()];
  if (credential === undefined) throw badMessage("an unknown credential in a preface");
  const nonce = input.raw(NONCE_BYTES);
  input.end();
  return { versionMin, versionMax, purpose, credential, nonce };
}

/** Newest protocol version that both sides support; undefined if there is none. */
export function commonVersion(one: Preface, other: Preface): number | undefined {
  const newest = Math.min(one.versionMax, other.versionMax);
  return newest >= Math.max(one.versionMin, other.versionMin) ? newest : undefined;
}

/**
 * The side of a handshake that makes a proof. Each side signs a different label, so that a proof cannot be sent back to its
 * author.
 */
export type ProofRole = "dialer" | "listener";

/** The data of one handshake that both sides know, and that every proof of the secret signs. */
export interface Transcript {
  /** Both prefaces, as sent. */
  readonly dialer: Uint8Array;
  readonly listener: Uint8Array;
  readonly group: string;
  /** Keying material of the TLS connection, at most 255 bytes; empty without TLS. */
  readonly channel: Uint8Array;
}

/**
 * The size of the HMAC-SHA256 code that authenticates a hello, the message in which a node introduces itself during a handshake.
 */
export const SEAL_BYTES = 32;

/** A shared key. Inspecting or printing it does not reveal it. */
export class Secret {
  readonly #key: Uint8Array;

  constructor(key: string | Uint8Array) {
    this.#key = Buffer.from(key);
  }

  /**
   * Returns the proof that one side of a handshake knows this secret: an HMAC-SHA256 over that side's `role` (dialer or listener)
   * and the handshake data in `transcript`.
   */
  prove(role: ProofRole, transcript: Transcript): Uint8Array {
    return this.#code(`dister proof 1 ${role}\n`, transcript);
  }

  /** Verifies a proof of the peer in constant time. */
  accepts(proof: Uint8Array, role: ProofRole, transcript: Transcript): boolean {
    return proof.length === PROOF_BYTES && timingSafeEqual(proof, this.prove(role, transcript));
  }

  /** Returns the pre-shared key for the TLS of one connection. */
  tlsKey(transcript: Transcript): Uint8Array {
    return this.#code("dister tls 1\n", transcript);
  }

  /**
   * Appends an authentication code to a hello, the message in which a node introduces itself. An attacker who only relays the
   * handshake between two nodes, without knowing the secret, then cannot forge that message.
   */
  seal(hello: Uint8Array, role: ProofRole, transcript: Transcript): Uint8Array {
    return Buffer.concat([hello, this.#code(`dister hello 1 ${role}\n`, transcript, hello)]);
  }

  /**
   * Verifies, in constant time, the authentication code at the end of a peer's hello message. Returns the message without the
   * code, or undefined if the code is wrong.
   */
  unseal(sealed: Uint8Array, role: ProofRole, transcript: Transcript): Uint8Array | undefined {
    if (sealed.length < SEAL_BYTES) return undefined;
    const hello = sealed.subarray(0, -SEAL_BYTES);
    const code = this.#code(`dister hello 1 ${role}\n`, transcript, hello);
    return timingSafeEqual(sealed.subarray(-SEAL_BYTES), code) ? hello : undefined;
  }

  #code(label: string, { dialer, listener, group, channel }: Transcript, message?: Uint8Array): Uint8Array {
    const name = Buffer.from(group, "utf8");
    // The lengths make the boundaries between the parts unambiguous.
    const lengths = Uint8Array.of(channel.length, name.length >>> 8, name.length);
    const hmac = createHmac("sha256", this.#key).update(label).update(dialer).update(listener);
    hmac.update(lengths).update(channel).update(name);
    return (message === undefined ? hmac : hmac.update(message)).digest();
  }
}
