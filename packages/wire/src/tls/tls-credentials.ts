import { constants, createPrivateKey, X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContext, type SecureContextOptions } from "node:tls";
import { DisterError } from "@dister/types";
import { groupUri } from "@dister/types/internal";
import { accepts, checkBoolean, checkNoSurplus, checkNumber, checkString } from "@dister/types/internal/arguments";
import { systemClock } from "@dister/types/system";
import { type ChainEnd, chainEndOf } from "./chain.ts";
import { groupProblem, isClientCertificate } from "./peer-certificate.ts";

/** PEM texts of a node's certificate, its key, and the CA of the group. */
export interface TlsPem {
  /** Certificate of the node; intermediate certificates may follow. */
  readonly cert: string;
  /** Private key, without a passphrase. */
  readonly key: string;
  /** CA certificates that verify the peers; more than one while a CA is being replaced. */
  readonly ca: string;
}

/** Intended use of credentials. */
export interface TlsUse {
  /** The group that a URI among the certificate's subject alternative names must name. */
  readonly group: string;
  /** Current time, in milliseconds since 1970; default: the system clock. */
  readonly wallMs?: number;
  /** True for a client node, which has its own kind of certificate; default: a server or monitor. */
  readonly client?: boolean;
}

const checkPem = accepts.having({ cert: accepts.string(0), key: accepts.string(0), ca: accepts.string(0) });
const checkUse = accepts.fields<TlsUse>({
  group: checkString,
  wallMs: accepts.optional(checkNumber),
  client: accepts.optional(checkBoolean),
});

const BLOCKS = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
const CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";

/**
 * The credentials that a node presents to its peers, and with which it verifies them. They are validated on creation, so a
 * certificate that other nodes would reject fails here, where the operator sees the error. Printing the object does not reveal
 * the key.
 */
export class TlsCredentials {
  /** The TLS context for both incoming and outgoing connections. */
  readonly context: SecureContext;
  /** When the first certificate of the chain expires, up to the CA's root, in milliseconds since 1970. */
  readonly validToMs: number;
  /** Names that certificate if it is not the node's own, as in `CN=Example Root in Tls.ca`. */
  readonly expiringIssuer: string | undefined;
  readonly #options: SecureContextOptions;

  private constructor(options: SecureContextOptions, { validToMs, issuer }: ChainEnd) {
    this.#options = options;
    this.context = createSecureContext(options);
    this.validToMs = validToMs;
    this.expiringIssuer = issuer && `${issuer.subject} in ${issuer.key}`;
  }

  /**
   * Verifies that key, certificate, and CA match each other, the group, and the time.
   * @throws DisterError `DISTER_ERR_CONFIG` that names `Tls.cert`, `Tls.key` or `Tls.ca`; `DISTER_ERR_INVALID` for a wrong type.
   */
  static of(pem: TlsPem, options: TlsUse, ...surplus: undefined[]): TlsCredentials {
    checkNoSurplus(surplus);
    checkPem("pem", pem);
    checkUse("options", options);
    const { group, wallMs = systemClock.wallMs(), client = false } = options;
    const cas = certificatesOf(pem.ca, "Tls.ca");
    const [own, ...between] = certificatesOf(pem.cert, "Tls.cert");
    const certificate = own!;
    checkKey(certificate, pem.key);
    checkTime(certificate, wallMs);
    const end = chainEndOf(certificate, between, cas);
    if (end === undefined)
      throw invalid("Tls.cert", "a certificate of another CA", "one that is signed by the CA of Tls.ca");
    checkIssuers(end, wallMs);
    checkPurpose(certificate);
    const uri = groupUri(group, client ? "client" : "node");
    const problem = groupProblem(certificate.subjectAltName, group);
    if (problem !== undefined) {
      throw invalid("Tls.cert", `a certificate that ${problem}`, `one with the URI ${uri}`);
    }
    if (isClientCertificate(certificate.subjectAltName, group) !== client) {
      throw invalid("Tls.cert", `a certificate for a ${client ? "server" : "client node"}`, `one with the URI ${uri}`);
    }
    const secure: SecureContextOptions = {
      ...pem,
      minVersion: "TLSv1.3",
      maxVersion: "TLSv1.3",
      // Every connection presents and verifies certificates; a session ticket would skip that.
      secureOptions: constants.SSL_OP_NO_TICKET,
    };
    return new TlsCredentials(secure, end);
  }

  /**
   * The same credentials as options for a `tls.Server`, which does not accept a context.
   * @internal
   */
  get serverOptions(): SecureContextOptions {
    return this.#options;
  }
}

function certificatesOf(text: string, key: string): X509Certificate[] {
  const blocks = text.match(BLOCKS) ?? [];
  if (blocks.length === 0) throw invalid(key, "a file without a certificate", "a PEM file with BEGIN CERTIFICATE");
  try {
    return blocks.map((block) => new X509Certificate(block));
  } catch (cause) {
    throw invalid(key, "a certificate that cannot be read", "a PEM file with complete certificates", cause);
  }
}

function checkKey(certificate: X509Certificate, key: string): void {
  let fits: boolean;
  try {
    fits = certificate.checkPrivateKey(createPrivateKey(key));
  } catch (cause) {
    throw invalid("Tls.key", "a key that cannot be read", "a private key as PEM, without a passphrase", cause);
  }
  if (!fits) throw invalid("Tls.key", "the key of another certificate", "the private key of Tls.cert");
}

function checkTime(certificate: X509Certificate, wallMs: number): void {
  const { validFrom, validTo } = certificate;
  const now = "one that is valid now";
  if (Date.parse(validTo) <= wallMs) throw invalid("Tls.cert", `a certificate that expired on ${validTo}`, now);
  if (Date.parse(validFrom) <= wallMs) return;
  // Use OpenSSL's error code, so that callers can recognize this case. It may be temporary, because the clock can be wrong after
  // boot.
  const cause = Object.assign(new Error("not valid yet"), { code: "CERT_NOT_YET_VALID" });
  throw invalid("Tls.cert", `a certificate that is valid from ${validFrom} on`, now, cause);
}

function checkIssuers({ validToMs, issuer }: ChainEnd, wallMs: number): void {
  if (issuer === undefined || validToMs > wallMs) return;
  const got = `the CA certificate ${issuer.subject}, which expired on ${new Date(validToMs).toISOString()}`;
  throw invalid(issuer.key, got, "one that is valid now");
}

function checkPurpose(certificate: X509Certificate): void {
  // A certificate without a key usage is valid for any purpose. Otherwise it needs both, because a node acts as TLS server and
  // client.
  const purposes: readonly string[] | undefined = certificate.keyUsage;
  if (purposes === undefined || (purposes.includes(SERVER_AUTH) && purposes.includes(CLIENT_AUTH))) return;
  throw invalid("Tls.cert", "a certificate for one side only", "one whose extended key usage is server and client");
}

function invalid(key: string, got: string, allowed: string, cause?: unknown): DisterError {
  return new DisterError("DISTER_ERR_CONFIG", { key, got, allowed }, cause === undefined ? {} : { cause });
}
