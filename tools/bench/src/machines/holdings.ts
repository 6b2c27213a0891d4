// What the programs of a machine keep alive by renewing it: a lease, a `ttl` check, a lock, and a Consul session.

import { type LocalNode, succeeded } from "./local-node.ts";
import { INTERVAL_MS, LOCK_PREFIXES, type MachinePlan, PORTS, TTLS_MS } from "./plan.ts";

/** The positions, among the services of a machine, of the instance with a lease and of the one with a `ttl` check. */
const LEASED = 2;
const REPORTED = 3;
/** As in the library, a failed renewal is repeated after this time at the latest. */
const RETRY_MS = 1_000;

type Renew = () => Promise<{ readonly status: number }>;

export interface Holding {
  readonly ttlMs: number;
  readonly renewalsPerTtl: number;
  /** The name of the lock that depends on the renewals. */
  readonly lock?: string;
  /** Can be called again after a failure or a loss. */
  acquire(): Promise<Renew>;
}

export function holdingsOf(plan: MachinePlan, node: LocalNode): Holding[] {
  if (plan.work === "light") return [];
  return [
    leasedInstance(plan, node),
    reportedInstance(plan, node),
    ...(plan.hasLock ? [disterLock(plan, node)] : []),
    ...(plan.hasSession ? [consulLock(plan, node)] : []),
  ];
}

/** Registers the instances that outlast a reboot. */
export async function registerInstances(plan: MachinePlan, node: LocalNode): Promise<void> {
  const all = plan.services.map((_, at) => registrationOf(plan, at));
  const lasting = plan.work === "real" ? all.toSpliced(LEASED, 1) : all;
  succeeded("the registration", await node.call("service.setMany", {}, lasting));
}

/**
 * Renews on the schedule of the library, even while an earlier renewal is unanswered. Resolves when the cluster says that the holding
 * has ended.
 * @param lapsed - called when no renewal was confirmed for a whole TTL. A program must then stop using its lock.
 */
export function renewUntilLost({ ttlMs, renewalsPerTtl }: Holding, renew: Renew, lapsed: () => void): Promise<void> {
  const lost = Promise.withResolvers<void>();
  let validUntilMs = Date.now() + ttlMs;
  let dueMs = Infinity;
  let timer: NodeJS.Timeout | undefined;
  let isLost = false;
  const renewWithin = (waitMs: number): void => {
    if (isLost || Date.now() + waitMs >= dueMs) return;
    dueMs = Date.now() + waitMs;
    clearTimeout(timer);
    timer = setTimeout(() => void attempt(), waitMs);
  };
  const attempt = async (): Promise<void> => {
    const sentMs = Date.now();
    dueMs = Infinity;
    renewWithin(ttlMs / renewalsPerTtl);
    const { status } = await renew().catch(() => ({ status: 500 }));
    if (isLost) return;
    if (Date.now() > validUntilMs) lapsed();
    if (status < 300) validUntilMs = Math.max(validUntilMs, sentMs + ttlMs);
    else if (status !== 404) renewWithin(RETRY_MS);
    else {
      isLost = true;
      clearTimeout(timer);
      lost.resolve();
    }
  };
  renewWithin(ttlMs / renewalsPerTtl);
  return lost.promise;
}

function registrationOf({ name: id, address: host, services, work }: MachinePlan, at: number, lease?: number) {
  const check =
    work === "real" && at === REPORTED
      ? { type: "ttl", ttlMs: TTLS_MS.check }
      : { type: "tcp", port: PORTS.program, intervalMs: INTERVAL_MS };
  return { name: services[at], instances: [{ id, host, port: 8_000 + at, checks: [check], lease }] };
}

function leasedInstance(plan: MachinePlan, node: LocalNode): Holding {
  const ttlMs = TTLS_MS.lease;
  const acquire = async (): Promise<Renew> => {
    const { id } = succeeded("a lease", await node.call("lease.create", {}, { ttlMs })).data as { id: number };
    succeeded("the registration", await node.call("service.setMany", {}, [registrationOf(plan, LEASED, id)]));
    return () => node.call("lease.renewMany", {}, [id]);
  };
  return { ttlMs, renewalsPerTtl: 3, acquire };
}

function reportedInstance({ name: id, services }: MachinePlan, node: LocalNode): Holding {
  const report = () => node.call("check.report", { name: services[REPORTED]!, id }, {});
  const acquire = async (): Promise<Renew> => {
    succeeded("a report", await report());
    return report;
  };
  return { ttlMs: TTLS_MS.check, renewalsPerTtl: 3, acquire };
}

function disterLock({ name }: MachinePlan, node: LocalNode): Holding {
  const ttlMs = TTLS_MS.lock;
  const lock = LOCK_PREFIXES.dister + name;
  const acquire = async (): Promise<Renew> => {
    const { data } = succeeded("a lock", await node.call("lock.acquire", { name: lock }, { ttlMs }));
    return () => node.call("lease.renewMany", {}, [(data as { lease: number }).lease]);
  };
  return { ttlMs, renewalsPerTtl: 3, lock, acquire };
}

/** Consul's own clients renew a session twice in its TTL. */
function consulLock({ name }: MachinePlan, node: LocalNode): Holding {
  const ttlMs = TTLS_MS.session;
  const lock = LOCK_PREFIXES.consul + name;
  let session: string | undefined;
  const renew: Renew = () => node.consul(`PUT /v1/session/renew/${session}`);
  const acquire = async (): Promise<Renew> => {
    // A session that a failed attempt has left behind would expire, and count as lost.
    if (session === undefined || (await renew()).status === 404) {
      const created = await node.consul("PUT /v1/session/create", { TTL: `${ttlMs}ms`, LockDelay: "1s" });
      session = JSON.parse(succeeded("a session", created).text).ID;
    }
    const { text } = succeeded("a Consul lock", await node.consul(`PUT /v1/kv/${lock}?acquire=${session}`, name));
    if (JSON.parse(text) !== true) throw new Error("a Consul lock is still held");
    return renew;
  };
  return { ttlMs, renewalsPerTtl: 2, lock, acquire };
}
