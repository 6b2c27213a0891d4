import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { isIP } from "node:net";
import {
  authorityPath,
  type Credentials,
  fetchAuthority,
  fingerprintOf,
  isRefusal,
  isRenewalDue,
  publicKeyOf,
  requestCertificate,
  saveCredentials,
  withFirstSecret,
} from "@dister/certificates";
import { type Backoff, backoffMs, withJitter } from "@dister/model/scheduling";
import type { HostNetwork } from "@dister/server";
import { type Clock, type Config, DisterError, type Logger, type Rng, ROLE } from "@dister/types";
import type { Authority } from "@dister/types/internal";
import { sleep, untilTick } from "@dister/types/internal/timers";
import { TlsCredentials } from "@dister/wire";
import { openingSecrets } from "../config/secrets.ts";
import { FallbackFile } from "./fallback-file.ts";
import { type KnownServer, KnownServers } from "./known-servers.ts";

const TICK_MS = 1_000;
const BACKOFF: Backoff = { firstMs: TICK_MS, maxMs: 60_000 };
/** The most milliseconds between two routine reviews. A healthy node notices a new CA, or a new address of its own, within this time. */
const REVIEW_MS = 300_000;

const DNS_NAME = /^[a-z\d][a-z\d.-]*$/i;
/** Unspecified and link-local addresses. */
const UNREACHABLE = /^(?:0\.0\.0\.0$|::$|fe80:)/;

/** What the renewal uses of a running node. */
export interface RenewedNode {
  isReady(): boolean;
  /**
   * On a client node, whether a handshake with a server fails. Without that, a node that is not ready has no reason to ask for the CA,
   * and the servers of a fleet have enough to do after an outage.
   */
  readonly isRefused?: () => boolean;
  /** Returns the other servers of the node's cluster. */
  servers(): readonly KnownServer[];
  /** Makes the node load the new certificate files. */
  reload(): Promise<void>;
  /** The functions that only a server or monitor has. Absent on a client node. */
  readonly member?: {
    isRemoved(): boolean;
    isLeader(): boolean;
    /** The CA in the state of the cluster. */
    authority(): Authority | undefined;
    setAuthority(authority: Authority): Promise<unknown>;
  };
}

interface RenewalParts {
  readonly name: string;
  readonly network: Pick<HostNetwork, "interfaces">;
  readonly clock: Clock;
  readonly rng: Pick<Rng, "next">;
  readonly logger: Logger;
}

/**
 * Keeps the certificate files of `Tls` valid. A client node requests its certificate from the servers, with its token. A member
 * signs its own certificate with the cluster's CA. It keeps a copy of the CA for this, because after a long stop, no server would
 * have a valid certificate with which to answer.
 *
 * {@link prepare} runs before the node starts. After {@link start}, a loop reviews the certificate at intervals, and sooner if
 * there is a reason. `#key`, `#ca`, `#certificate`, and `#authority` mirror the files.
 */
export class CertificateRenewal {
  readonly servers: KnownServers;
  readonly #config: Config;
  readonly #secrets: readonly string[];
  readonly #parts: RenewalParts;
  readonly #stopped = new AbortController();
  #running: Promise<void> | undefined;
  #key = "";
  #ca = "";
  #certificate: X509Certificate | undefined;
  /** This member's copy of the CA, with its encrypted key. Undefined if the node has none. */
  #authority: Authority | undefined;
  /** The encrypted CA key that this node, as the leader, last found or stored in the cluster's state. */
  #storedKey = "";

  constructor(config: Config, parts: RenewalParts) {
    this.#config = config;
    this.#secrets = openingSecrets(config);
    this.#parts = parts;
    this.servers = new KnownServers(config.Tls);
  }

  /**
   * Resolves when the node has a certificate with which it can start. If it has to wait for a server, it calls `onWaiting`.
   * @throws DisterError `DISTER_ERR_CONFIG` if the cluster refuses to issue a certificate.
   */
  async prepare(onWaiting?: () => void): Promise<void> {
    const { clock, rng, logger } = this.#parts;
    await this.#readFiles();
    await this.servers.load();
    // Without the key and the CA, nothing can be renewed. `TlsFiles` reports the missing files.
    if (this.#key === "" || this.#ca === "") return;
    for (let failures = 0; !this.#isValid(); failures++) {
      try {
        return await this.#ask(this.servers.issuers);
      } catch (error) {
        if (isRefusal(error)) throw refused(this.#config, error);
        if (this.#authority !== undefined) return this.#sign(this.#authority);
        logger.warn("waiting for a certificate", { reason: (error as Error).message });
        onWaiting?.();
        await sleep(clock, backoffMs(failures, rng, BACKOFF));
      }
    }
  }

  start(node: RenewedNode): void {
    this.#running = this.#run(node);
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#running;
  }

  async #run(node: RenewedNode): Promise<void> {
    const { clock, rng, logger } = this.#parts;
    const { signal } = this.#stopped;
    let reasonsBefore = "";
    let nextMs = 0;
    let attempts = 0;
    const fallback = new FallbackFile(this.#config.Tls.fallbackFile, logger);
    while (!signal.aborted) {
      const reasons = this.#reasons(node).join();
      if (reasons !== "" && reasons !== reasonsBefore) {
        nextMs = 0;
        attempts = 0;
      }
      reasonsBefore = reasons;
      const isStarting = nextMs === 0 && reasons === "" && !node.isReady();
      if (clock.nowMs() >= nextMs && !isStarting) {
        await this.#review(node).catch((error: Error) => {
          if (!signal.aborted) logger.error("certificate renewal failed", { reason: error.message });
        });
        nextMs = clock.nowMs() + (reasons === "" ? withJitter(REVIEW_MS, rng) : backoffMs(attempts++, rng, BACKOFF));
      }
      if (node.isReady()) await fallback.update(node.servers(), { ca: this.#ca, key: this.#key });
      await sleep(clock, untilTick(clock, TICK_MS), signal);
    }
  }

  /**
   * Returns the reasons to check at once whether the certificate or the CA needs an update. One reason is that the node is not
   * ready, because the cluster may have replaced its CA while the node was disconnected.
   */
  #reasons(node: RenewedNode): string[] {
    const reasons = {
      unready: !node.isReady() && (node.isRefused?.() ?? true),
      due: this.#isDue(),
      moved: this.servers.lacks(node.servers()),
      replaced: this.#newestAuthority(node)?.key !== this.#authority?.key,
      unstored: node.member?.isLeader() === true && node.member.authority()?.key !== this.#storedKey,
    };
    return Object.entries(reasons).flatMap(([reason, applies]) => (applies ? [reason] : []));
  }

  async #review(node: RenewedNode): Promise<void> {
    const before = this.#certificate;
    const authority = node.member?.isRemoved() === false ? this.#newestAuthority(node) : undefined;
    try {
      await this.servers.add(node.servers());
      if (authority === undefined) {
        const servers = this.#isDue() ? this.servers.issuers : await this.#withOtherAuthority(node);
        return await this.#ask(servers);
      }
      if (this.#isDue() || authority.key !== this.#authority?.key || this.#lacksHosts()) await this.#sign(authority);
      if (!node.isReady()) return await this.#ask(await this.#withOtherAuthority(node));
      await this.#store(node, authority);
    } finally {
      if (this.#certificate !== before) await node.reload();
    }
  }

  /**
   * Returns the newer of the CA in the cluster's state and this node's copy. The copy is newer when a cluster first starts, and
   * after the restore of an older backup.
   */
  #newestAuthority(node: RenewedNode): Authority | undefined {
    const stored = node.isReady() ? node.member?.authority() : undefined;
    return stored !== undefined && stored.generation >= (this.#authority?.generation ?? 0) ? stored : this.#authority;
  }

  /**
   * On the leader, stores the certificate authority (CA) in the cluster's state, unless it is already there. The CA's private key
   * is encrypted with the first secret of the setting `Secret`, so it is stored again when that secret changes.
   */
  async #store({ member }: RenewedNode, authority: Authority): Promise<void> {
    if (!member?.isLeader()) return;
    const wanted = withFirstSecret(authority, this.#secrets);
    if (member.authority()?.key !== wanted.key) await member.setAuthority(wanted);
    this.#storedKey = wanted.key;
  }

  /**
   * Returns the servers that present a CA other than this node's. That CA is not trusted yet; the later request for a certificate
   * verifies it. Several servers are returned, because any one of them may have been removed from the cluster.
   */
  async #withOtherAuthority(node: RenewedNode): Promise<string[]> {
    const { signal } = this.#stopped;
    const own = fingerprintOf(this.#ca);
    const found: string[] = [];
    // A node that is not ready asks all servers, because the list can contain this node, and others that have missed the change
    // too.
    for (const server of this.servers.issuers) {
      const presented = await fetchAuthority({ servers: [server], signal }).catch(() => undefined);
      if (presented !== undefined && fingerprintOf(presented) !== own) found.push(server);
      else if (presented !== undefined && node.isReady()) break;
    }
    return found;
  }

  async #ask(servers: readonly string[]): Promise<void> {
    if (servers.length === 0) return;
    const issuers = { servers, ca: this.#ca, signal: this.#stopped.signal };
    await this.#save(await requestCertificate(issuers, { token: this.#config.Agent.token, key: this.#key }));
  }

  async #sign(authority: Authority): Promise<void> {
    const { Group: group } = this.#config;
    const { issueCredentials } = await import("@dister/certificates/signing");
    const signer = { group, secrets: this.#secrets, wallMs: this.#parts.clock.wallMs() };
    const node = { name: this.#parts.name, client: false, hosts: this.#hosts(), publicKey: publicKeyOf(this.#key) };
    await this.#save(await issueCredentials(authority, signer, node));
  }

  async #save(credentials: Credentials): Promise<void> {
    const { Tls, Group: group, Role } = this.#config;
    const { cert, ca, authority } = credentials;
    const { clock, logger } = this.#parts;
    // Validate the new certificate before saving it, because the clock of the issuing server can be wrong.
    TlsCredentials.of({ cert, ca, key: this.#key }, { group, client: Role === ROLE.client, wallMs: clock.wallMs() });
    await saveCredentials(Tls, credentials);
    this.#certificate = new X509Certificate(cert);
    this.#ca = ca;
    this.#authority = authority;
    logger.info("certificate renewed", { validTo: new Date(this.#certificate.validTo).toISOString() });
  }

  async #readFiles(): Promise<void> {
    const { Tls } = this.#config;
    const read = <T>(path: string, parse: (text: string) => T): Promise<T | undefined> =>
      readFile(path, "utf8")
        .then(parse)
        .catch(() => undefined);
    this.#key = (await read(Tls.key, (text) => publicKeyOf(text) && text)) ?? "";
    this.#ca = (await read(Tls.ca, (text) => fingerprintOf(text) && text)) ?? "";
    this.#certificate = await read(Tls.cert, (text) => new X509Certificate(text));
    this.#authority = await read(authorityPath(Tls), (text) => JSON.parse(text) as Authority);
  }

  #isValid(): boolean {
    const { validFrom = "", validTo = "" } = this.#certificate ?? {};
    const wallMs = this.#parts.clock.wallMs();
    return Date.parse(validFrom) <= wallMs && wallMs < Date.parse(validTo);
  }

  /** True if the certificate is missing or due for renewal, or if a crash during a renewal has left files that do not match. */
  #isDue(): boolean {
    const certificate = this.#certificate;
    if (certificate === undefined || (this.#authority !== undefined && this.#authority.cert !== this.#ca)) return true;
    return isRenewalDue(certificate, this.#parts.clock.wallMs());
  }

  #lacksHosts(): boolean {
    const certificate = this.#certificate;
    return this.#hosts().some((host) => !(isIP(host) ? certificate?.checkIP(host) : certificate?.checkHost(host)));
  }

  /** Returns all host names and addresses by which an application can reach the API of this member. */
  #hosts(): string[] {
    const { Ip, Api } = this.#config;
    const addresses = this.#parts.network.interfaces().map(({ address }) => address);
    const hosts = [Ip, Api.host, ...Api.hosts, "localhost", ...addresses];
    return [...new Set(hosts)].filter((host) => (isIP(host) !== 0 || DNS_NAME.test(host)) && !UNREACHABLE.test(host));
  }
}

function refused({ Tls }: Config, cause: DisterError): DisterError {
  const got = `${Tls.cert}, which is not valid now, and the cluster does not renew it (${cause.message})`;
  return new DisterError(
    "DISTER_ERR_CONFIG",
    {
      key: "Tls.cert",
      got,
      allowed: "a node that joins again: dister join",
    },
    {
      message: `the certificate ${Tls.cert} is expired or not yet valid, and the cluster did not renew it (${cause.message}). Run dister leave --force, and join again with a new line of dister invite`,
    },
  );
}
