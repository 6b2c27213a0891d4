const KIB = 1024;
const MIB = 1024 * KIB;

/**
 * All limits of the system. Sizes are in bytes, times in milliseconds.
 * Limits are consistent: a command fits into an entry, an entry into a record, and a batch into a frame.
 */
export const LIMITS = Object.freeze({
  /** Key, in UTF-8: long enough for any path, short enough for an index page. */
  keyBytesMax: 1 * KIB,
  /** Value, in UTF-8: for configuration, not files; well below an entry. */
  valueBytesMax: 1 * MIB,
  /** Message of a version of a key, in UTF-8. */
  keyMessageBytesMax: 1 * KIB,
  /** Keys in one `POST /kv` or `DELETE /kv`: one log entry, applied at once. */
  keysPerWriteMax: 10_000,
  /** Earlier versions of one key, and their keys and values. */
  keyVersionsMax: 20,
  keyVersionsBytesMax: 1 * MIB,
  /** Earlier versions of all keys, and their keys and values; beyond it, the largest owner loses its oldest ones. */
  versionsMax: 10_000,
  versionsBytesMax: 16 * MIB,
  /** `GET /kv` without a key fails above this number of pairs, as in the original. */
  keysListedMax: 1_000,
  /** Comparisons, and operations of each branch, in one `POST /txn`. */
  txnOperationsMax: 1_000,
  /** Records that one transaction returns, in UTF-8: they are retained for repeated requests. */
  txnReadBytesMax: 64 * KIB,
  /** Retained outcomes of one session, above which it gets no more records: it must fit into a record of a snapshot. */
  sessionRecordsBytesMax: 2 * MIB,
  /**
   * Default share of one owner in keys, services, leases, and locks: about 170,000 small keys, or 30,000 instances. With the other
   * shares, it fits into a heap of 256 MB.
   */
  ownerBytesMax: 48 * MIB,
  /** Default share of one owner in leases, and in claims for locks: a tenth of the total. */
  ownerLeasesMax: 10_000,
  ownerClaimsMax: 10_000,
  /** Default share of one owner in `requestBytesMax`: about 40,000 request ids without a number. */
  ownerRequestBytesMax: 16 * MIB,
  /** Default share of one owner in earlier versions; beyond it, the owner loses its oldest ones. */
  ownerVersionsMax: 5_000,
  ownerVersionsBytesMax: 8 * MIB,
  /** Default share of one owner in runs of checks per minute: 10,000 instances at the default interval. */
  ownerProbesMax: 300_000,
  /** Leases of all owners. */
  leasesMax: 100_000,
  /** All tokens and roles as stored, which is about 5,000 tokens. Each change copies them. */
  accessBytesMax: MIB,
  /** Rules or roles of a token, rules of a role, and tokens or roles in one request. */
  rulesMax: 100,
  /** Lines of the audit trail for refusals with the same code and token name in ten seconds; further ones are only counted. */
  auditRefusalsMax: 100,
  /** Leases that one command ends. */
  leasesPerWriteMax: 1_000,
  /** Claims for one lock, and for all locks. */
  claimsPerLockMax: 1_000,
  lockClaimsMax: 100_000,
  /** Keys of one lease: its end deletes them at once. */
  leaseKeysMax: 10_000,
  /** Text of the holder of a lock, in UTF-8. */
  lockValueBytesMax: 1 * KIB,
  /** Range of the time to live of a lease. */
  leaseTtlMsMin: 1_000,
  leaseTtlMsMax: 86_400_000,
  /** One page of `GET /kv?prefix=`. */
  pageKeysMax: 1_000,
  /**
   * Keys and values of one page, which ends with the record that reaches this size. Reading this much takes about 5 ms.
   */
  pageBytesMax: 1 * MIB,
  /** Keys that one page of a search examines. */
  searchedKeysMax: 10_000,
  /** Instances in one page of services, which ends with the service that reaches this number. */
  pageInstancesMax: 1_000,
  /** Body of an HTTP request that writes keys or services. */
  httpBodyBytesMax: 4 * MIB,
  /** Body of any other HTTP request. */
  httpSmallBodyBytesMax: 64 * KIB,
  /** Bytes read and discarded from a rejected request, so that its client can read the reply. */
  httpDiscardedBytesMax: 64 * MIB,
  /** Nesting levels of a JSON body: services need 6. */
  jsonDepthMax: 16,
  /** Headers of an HTTP request; further ones are ignored. */
  httpHeadersMax: 100,
  /**
   * The totals of a node for the accounts of its callers; less with a small heap or few file descriptors. Connections are those
   * of the API and the Consul API; two thirds are for WebSockets and requests that wait.
   */
  connectionsMax: 65_536,
  /** Memory of watches and of requests that wait. */
  waitBytesMax: 512 * MIB,
  /** Memory of requests that are being received or handled. Those of one caller are below half of `uncommittedBytesMax`. */
  callBytesMax: 192 * MIB,
  /** Memory of renewals of leases and reports of checks. They are fewer than `peerCallsMax`. */
  renewalBytesMax: 48 * MIB,
  /** Memory of replies and events that callers have not received yet. */
  replyBytesMax: 256 * MIB,
  /** Pipelined requests on one HTTP connection that wait for earlier replies. */
  httpPipelinedMax: 32,
  /** Payload of one log entry; with its header it must fit the 23-bit length of an index item (8,388,607). */
  entryPayloadBytesMax: 7 * MIB,
  /** Term of a message or entry: far below 2^53, so that a node can always increase its term. */
  termMax: 2 ** 52,
  /** Index of a log entry: the log id, `index * 10000 + r`, must be a safe integer. */
  indexMax: 900_719_925_473,
  /** Entries in one append or one AppendEntries message. */
  appendEntriesMax: 4_096,
  /** Payload bytes in one AppendEntries message, or applied in one turn of the event loop; at least one entry. */
  appendBytesMax: 32 * KIB,
  /** Unanswered AppendEntries messages to one follower. */
  inflightAppendsMax: 64,
  /** Payload bytes of uncommitted proposals; further proposals fail as busy. */
  uncommittedBytesMax: 64 * MIB,
  /** Body of one frame on a peer connection. */
  frameBytesMax: 16 * MIB,
  /** Send queue of one peer connection; further Raft messages are dropped, and further calls fail. */
  sendQueueBytesMax: 64 * MIB,
  /** One chunk of a snapshot. */
  snapshotChunkBytes: 256 * KIB,
  /** Concurrent backups of one node: each one delays checkpoints of the database. */
  backupsAtOnceMax: 2,
  /** From connecting to the end of the handshake. */
  handshakeTimeoutMs: 3_000,
  /** Incoming connections to one peer port. Client nodes have this limit and the next once more, for themselves. */
  peerConnectionsMax: 512,
  /**
   * Incoming connections from one address (IPv6: one /64 network): room for all members behind one address, half of the
   * total.
   */
  peerConnectionsPerAddressMax: 256,
  /**
   * Incoming connections with a pending handshake. A further one closes the oldest connection of the address that has
   * the most of them, so that idle connections displace each other and not those of nodes.
   */
  peerHandshakesMax: 128,
  /** Unanswered calls to one peer. */
  peerCallsMax: 10_000,
  /**
   * Incomplete frames, running calls, and unsent replies on the connections of all client nodes at one server. Beyond
   * it, the connection with the most is closed.
   */
  clientNodesBytesMax: 128 * MIB,
  /** Request id of a client, in characters. */
  requestIdCharsMax: 128,
  /** Retention of request ids, in log time. */
  requestIdRetentionMs: 15 * 60_000,
  /** The same for an owner far above its share, which is refused instead of losing younger ones. It outlasts the retries of a call. */
  requestIdRetentionMsMin: 60_000,
  /**
   * Retained request ids of all owners with their outcomes, about 0.4 KB each. Beyond it, ids without a number are refused; at 1.4
   * times as much, the largest owner loses its oldest ones.
   */
  requestBytesMax: 96 * MIB,
  /** Range of the open numbers of a session, whose outcomes must fit into a record of a snapshot. */
  requestsOpenMax: 4_000,
  /** Services in one write, and instances of one service. */
  servicesPerWriteMax: 1_000,
  serviceNodesMax: 10_000,
  /** Instances of all services in one `POST /service`: validation, and then applying, block the event loop for 10 to 30 µs each. */
  serviceNodesPerWriteMax: 10_000,
  /** Definitions of all instances of one service as JSON, in UTF-8: the service must fit into one message. */
  serviceBytesMax: 7 * MIB,
  /** Id of an instance, in characters: enough for host, port, and a suffix. */
  instanceIdCharsMax: 300,
  instanceChecksMax: 8,
  /** Request body of a check. */
  checkBodyCharsMax: 16_384,
  /** Traefik and fabio have their routing rules in tags. */
  instanceTagsMax: 1_000,
  tagCharsMax: 16_384,
  /** Text in a report of an application. */
  reportOutputCharsMax: 256,
  /** Replicated output of a check: room for the text of a report. */
  checkOutputCharsMax: 320,
  /** Longest wait for a change or a lock. */
  watchWaitMsMax: 600_000,
  /**
   * Changes that wait for slow consumers: of all streams of a node, where a caller has at most half, or of one watch of the client
   * library. Beyond it, a watch depends on the history, and can get `compacted`.
   */
  watchQueueBytesMax: 32 * MIB,
  /** Unanswered calls of a WebSocket, without those that wait, and their messages. It is not read beyond that. */
  socketCallsMax: 512,
  socketCallsBytesMax: 2 * MIB,
  /** Time for a WebSocket to show a valid token, and the longest message until then: enough for `AUTH`. */
  socketAuthMsMax: 5_000,
  socketAuthBytesMax: 2 * KIB,
  /** Message on a WebSocket: parsing it takes about 2 ms. Larger requests use HTTP. */
  socketMessageBytesMax: 256 * KIB,
  /** Watches in the cache of a client node. Each is a waiting call at a server, and one of services is two. */
  cacheWatchesMax: 1_000,
  /** Time after which a client node closes a watch of its cache that has had no read. */
  cacheIdleMs: 600_000,
  /** Age up to which a client node without a server answers from its cache: an outage over a long weekend. */
  cacheStaleMsMax: 72 * 3_600_000,
  /** Longest wait for the propagation of a mode change. */
  propagationWaitMsMax: 60_000,
  /** Time for which drains wait for a follower without an open call, and for those of a member that has restarted. */
  followerAbsenceMsMax: 5_000,
  /** Followers of one member in a list, and among those that a drain reports as pending; further ones are only counted. */
  followersListedMax: 1_000,
  instanceMetaMax: 100,
  /** Instances that one `GET /balance` chooses: with policy `hash`, each draw scans all instances. */
  balanceCountMax: 100,
  /** Balancers of a node, and again its endpoints for DNS: about 70,000 instances. The least recently used are removed. */
  serviceCacheBytesMax: 48 * MIB,
  /** Services, and instances of all services, with their own metrics: each has several time series. */
  metricServicesMax: 1_000,
  metricInstancesMax: 1_000,
  /** Name of a service, node, or group, in characters. */
  nameCharsMax: 128,
  /** Range of check intervals. */
  checkIntervalMsMin: 100,
  checkIntervalMsMax: 86_400_000,
  /** Concurrent checks of one node that occupy a slot, so that they do not block the event loop. */
  checksAtOnceMax: 256,
  /** Milliseconds after which a check that waits for its target releases its slot: most targets respond sooner. */
  checkSlotMs: 100,
  /** Unfinished checks of one node: each uses a file descriptor. */
  checksOpenMax: 4_096,
  /** Change events in memory for subscribers of the change feed. */
  changesRetainedMax: 10_000,
  /** Their memory, with both versions of each changed record. */
  changesRetainedBytesMax: 32 * MIB,
  /** Value of a key, and body of a transaction, in the Consul API; as in Consul. */
  consulValueBytesMax: 512 * KIB,
  /** Any other body in the Consul API. */
  consulBodyBytesMax: 128 * KIB,
  /** Requests that an agent keeps during an outage; it writes all of them for each new one. A token gets half. */
  agentKeptBytesMax: 1024 * KIB,
  /** Operations of one transaction in the Consul API; as in Consul. */
  consulOperationsMax: 128,
  /** Keys of all its `get-tree` operations: each becomes a comparison in one log entry. */
  consulTreeKeysMax: 5_000,
  /** A listing of the Consul API survives the replacement of this much; all listings together retain at most twice as much. */
  listingReplacedBytesMax: 32 * MIB,
  /** Parameters of a query in the Consul API: each `tag` and `node-meta` is compared with every instance. */
  consulParametersMax: 24,
  /** The parameter `filter` in the Consul API, which is evaluated for every element of a list. */
  consulFilterCharsMax: 2_048,
  /** Default of `Dns.udpBytesMax` for other machines: such a reply is not fragmented, and it limits what a forged sender can cause. */
  dnsUdpBytesMax: 1_232,
  /** DNS replies over UDP to one address; further ones in that second are empty and truncated, so that resolvers use TCP. */
  dnsBytesPerSecondMax: 256 * KIB,
  /** Addresses with such a rate of their own in one second; all further ones share one. */
  dnsAddressesMax: 10_000,
  /** DNS queries over UDP that wait for the state or the network; further ones are dropped. */
  dnsPendingMax: 1_000,
  /** DNS connections, each with one query at a time. A further one closes the oldest of the address with the most. */
  dnsConnectionsMax: 128,
  /** Time of a DNS connection for sending its next query and accepting the reply (RFC 7766 §6.2.3). */
  dnsIdleMs: 10_000,
  /** Members of one cluster. */
  membersMax: 64,
} as const);
