/**
 * The rules of `pnpm sim --clients`, each with the guarantee that it checks. `pnpm docs:update` writes these texts into the README of
 * the client, so their links start there.
 */
export const GUARANTEES = {
  "write-outcomes":
    "A write applies at most once, because all its attempts have one request id. It succeeds, fails without an " +
    "effect, or fails with `DISTER_ERR_UNKNOWN_OUTCOME` and that id.",
  "time-limits":
    "A call ends within `timeoutMs` (and `waitMs`), and is retried until then: at the next URL at once, at the " +
    "same after a growing delay.",
  "silent-connections":
    "A silent connection is left within 3.5 seconds while a reply is due, and within 5.5 with only watches and " +
    "waits. With a single URL, a connection has `timeoutMs` to open.",
  "canceled-calls": "A call that is aborted, or has timed out, also ends at the node.",
  "watch-order":
    "A watch has every change once and in order, across failures of nodes and however slow its consumer is; " +
    "`compacted` announces that the current state follows instead. Its first state is that of one log id.",
  "lease-signal":
    "The signal of a lease or a lock aborts before another owner can get the lock, unless this process was " +
    "paused, or another program has ended the lease.",
  "exclusive-work":
    "`withLock`, `campaign`, and `once` release their lock only when their function has ended; `close()` waits " +
    "for that up to `timeoutMs`.",
  standby: "A wait for a lock without `waitMs`, and a campaign, outlast every outage.",
  once:
    "`once` does not start a job again that has returned and was marked as done. After an error or a crash, " +
    "another waiting call runs it.",
  registration:
    "`register` resolves within two seconds, also without a cluster. Until `leave`, it registers the instance " +
    "again after a lost lease or a restore, and within `ttlMs` after its removal.",
  "drained-instances":
    "After `drain` has resolved, the instance of that process is never in use again, also not after a lost lease.",
  "shared-ids":
    "A process never drains or removes the instance of another one with the same id. The later one takes the id; " +
    "the earlier one returns when that has ended or drains.",
  options:
    "A method refuses an option that it does not have, and [`undefined` for an option that " +
    "protects](../../docs/reference/safe-calls.md), before it sends anything.",
  bytes: "Bytes are returned as a `Uint8Array`, never as text.",
  "config-value":
    "The value of a `config` has passed its schema, and is what a new start would read: the newest valid version " +
    "of the key, or `initial` if the key is missing. A bad value is reported to `onError` and skipped; so is a " +
    "missing key without `initial`.",
  "config-start":
    "Without a leader, a `config` starts within about two seconds from the local state of a node; without a node, " +
    "from its file in the option `cacheDir` of `connect`, then from `guess`; otherwise it rejects. It is `stale` " +
    "until it has a value from its key again. If the history (20 versions of a key) has no valid value, a running " +
    "`config` keeps its value, and a new one starts as without a node.",
  "config-updates": "`update` changes the stored JSON, not the output of the schema, and loses no concurrent write.",
  "balancer-shares":
    "`fetch` and a balancer give each instance the share that a node gives it in the same state, except for " +
    "ejected instances. So they [stay in the zone](../../docs/guides/services.md#stay-in-a-zone) that the node of " +
    "their machine prefers, as do `httpAgent` and `balancer.instances`. The option `zone` names another zone, or " +
    'with `"*"` none. A retry goes on to the other zones.',
  "last-instances":
    "Their first call for a service waits at most `timeoutMs` for its instances. After that they use the last " +
    "known instances through any outage, and fail at once without an eligible one.",
  "expired-instances":
    "If no instance is eligible, those that have only become unreachable or silent stay in use, marked as " +
    "`lastResort`; never an instance that was drained or removed, or whose program is known to have ended.",
  "fetch-retries":
    "`fetch` repeats a request only at another instance, only if it was not sent or its method is idempotent, and " +
    "never with a stream as its body.",
  drains:
    "A drain that ends with nothing pending has waited until every connected client has stopped choosing the " +
    "instance, and has finished with it: the responses of `fetch` and `httpAgent` have ended, and so have the " +
    "work of `balancer.use` and the promises of `balancer.onChange`. That holds across a change of node, and a " +
    "stall, of less than five seconds.",
  stalls:
    "After a stall of more than 2.5 seconds, and after the first instances have arrived, `fetch` waits up to two " +
    "seconds for the changes that it has missed.",
  "fetch-secrets":
    "`fetch` sends the token of the client to no instance, and never resolves the name of a service by DNS.",
  "background-errors": "No error of work in the background ends the process.",
  "keep-alive":
    "An idle client does not keep the process alive; a call, a watch that is awaited, a lease, and a campaign do.",
  close:
    "After `close()`, no connection, timer, or call is left, and the leases have ended if the cluster was " +
    "reachable.",
} as const;
