const KIB = 1024;
const MIB = 1024 * KIB;

/**
 * All limits of the system. Sizes are in bytes, times in milliseconds.
 * Limits are consistent: a command fits into an entry, an entry into a record, and a batch into a frame.
 */
export const LIMITS = Object.freeze({
  /** Size of a key, in UTF-8: long enough for any path, short enough for an index page. */
  keyBytesMax: 1 * KIB,
  /**
   * Size of a value, in UTF-8. Values are meant for configuration and not for files, and must stay well below the size of a log
   * entry.
   */
  valueBytesMax: 1 * MIB,
  /** Size of the message that explains a write of a key, in UTF-8. */
  keyMessageBytesMax: 1 * KIB,
  /** Number of keys in one `POST /kv` or `DELETE /kv`. They form one log entry, which is applied at once. */
  keysPerWriteMax: 10_000,
  /** Number of earlier versions kept for one key. */
  keyVersionsMax: 20,
  /** Total size of the keys and values in the earlier versions of one key. */
  keyVersionsBytesMax: 1 * MIB,
  /** Number of earlier versions kept for all keys together. Beyond it, the largest owner loses its oldest versions. */
  versionsMax: 10_000,
  /** Total size of the keys and values in all earlier versions. Beyond it, the largest owner loses its oldest versions. */
  versionsBytesMax: 16 * MIB,
  /** `GET /kv` without a key fails above this number of pairs, as in the original. */
  keysListedMax: 1_000,
  /** Number of comparisons in one `POST /txn`, and number of operations in each of its branches. */
  txnOperationsMax: 1_000,
  /**
   * Size of the records that one transaction returns, in UTF-8. It is small because the result is stored, in case the request is
   * repeated.
   */
  txnReadBytesMax: 64 * KIB,
  /**
   * Size of the stored results of one session of request ids. Beyond it, the session's requests cannot return more records. A
   * session must fit into one record of a snapshot.
   */
  sessionRecordsBytesMax: 2 * MIB,
  /**
   * Default limit on the size of one owner's keys, services, leases, and locks: about 170,000 small keys, or 30,000 instances.
   * Together with the owner's other limits, it fits into a heap of 256 MB.
   */
  ownerBytesMax: 48 * MIB,
  /** Default limit on one owner's leases: a tenth of the total. */
  ownerLeasesMax: 10_000,
  /** Default limit on one owner's claims for locks: a tenth of the total. */
  ownerClaimsMax: 10_000,
  /** Default limit on one owner's part of `requestBytesMax`: about 40,000 request ids that are not numbered within a session. */
  ownerRequestBytesMax: 16 * MIB,
  /** Default limit on the earlier versions of one owner's keys. Beyond it, the owner loses its oldest versions. */
  ownerVersionsMax: 5_000,
  /** Default limit on the total size of one owner's earlier versions. */
  ownerVersionsBytesMax: 8 * MIB,
  /** Default limit on how often one owner's checks run per minute: enough for 10,000 instances at the default interval. */
  ownerProbesMax: 300_000,
  /** Number of leases of all owners together. */
  leasesMax: 100_000,
  /** Stored size of all tokens and roles, which allows about 5,000 tokens. It is small because each change copies all of them. */
  accessBytesMax: MIB,
  /** Number of rules or roles in a token, of rules in a role, and of tokens or roles in one request. */
  rulesMax: 100,
  /** Number of audit lines in ten seconds for refusals with the same code and token name. Further refusals are only counted. */
  auditRefusalsMax: 100,
  /** Number of leases that one command ends. */
  leasesPerWriteMax: 1_000,
  /** Number of claims for one lock: its holder and those that wait. */
  claimsPerLockMax: 1_000,
  /** Number of claims for all locks together. */
  lockClaimsMax: 100_000,
  /** Number of keys attached to one lease. They are all deleted at once when the lease ends. */
  leaseKeysMax: 10_000,
  /** Size of the text that the holder of a lock publishes, in UTF-8. */
  lockValueBytesMax: 1 * KIB,
  /** Range of the time to live of a lease. */
  leaseTtlMsMin: 1_000,
  leaseTtlMsMax: 86_400_000,
  /** Number of keys in one page of `GET /kv?prefix=`. */
  pageKeysMax: 1_000,
  /**
   * Size of the keys and values in one page. The page ends with the record that reaches this size. Reading this much takes about
   * 5 ms.
   */
  pageBytesMax: 1 * MIB,
  /** Keys that one page of a search examines. */
  searchedKeysMax: 10_000,
  /** Number of instances in one page of services. The page ends with the service that reaches this number. */
  pageInstancesMax: 1_000,
  /** Size of the body of an HTTP request that writes keys or services. */
  httpBodyBytesMax: 4 * MIB,
  /** Size of the body of any other HTTP request. */
  httpSmallBodyBytesMax: 64 * KIB,
  /** Bytes read and discarded from a rejected request, so that its client can read the reply. */
  httpDiscardedBytesMax: 64 * MIB,
  /** Nesting levels of a JSON body: services need 6. */
  jsonDepthMax: 16,
  /** Number of headers in an HTTP request; further headers are ignored. */
  httpHeadersMax: 100,
  /**
   * Number of connections to the API and the Consul API of one node. Two thirds of them can be WebSockets and requests that wait.
   *
   * This and the next four limits are totals that a node divides among its callers. They are lower with a small heap or few file
   * descriptors.
   */
  connectionsMax: 65_536,
  /** Memory of watches and of requests that wait. */
  waitBytesMax: 512 * MIB,
  /** Memory for requests that are being received or handled. One caller's part stays below half of `uncommittedBytesMax`. */
  callBytesMax: 192 * MIB,
  /** Memory for renewals of leases and reports of checks. It holds fewer of these calls than `peerCallsMax`. */
  renewalBytesMax: 48 * MIB,
  /** Memory of replies and events that callers have not received yet. */
  replyBytesMax: 256 * MIB,
  /** Pipelined requests on one HTTP connection that wait for earlier replies. */
  httpPipelinedMax: 32,
  /** Payload of one log entry; with its header it must fit the 23-bit length of an index item (8,388,607). */
  entryPayloadBytesMax: 7 * MIB,
  /** Highest term in a message or entry: far below 2^53, so that a node can always increase its term. */
  termMax: 2 ** 52,
  /** Highest index of a log entry: the log id, `index * 10000 + r`, must be a safe integer. */
  indexMax: 900_719_925_473,
  /** Entries in one append or one AppendEntries message. */
  appendEntriesMax: 4_096,
  /**
   * Payload bytes that are sent in one AppendEntries message, or applied in one turn of the event loop. A single entry may be
   * larger.
   */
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
  /** Time from connecting to a peer until the handshake must be complete. */
  handshakeTimeoutMs: 3_000,
  /**
   * Number of incoming connections to one peer port. Connections of client nodes are counted separately, for this limit and the
   * next.
   */
  peerConnectionsMax: 512,
  /**
   * Number of incoming connections from one address (for IPv6, one /64 network). It is half of the total, and leaves room for all
   * members behind one address.
   */
  peerConnectionsPerAddressMax: 256,
  /**
   * Number of incoming connections whose handshake is pending. Beyond it, the address with the most loses its oldest connection,
   * so that idle connections displace each other and not the connections of nodes.
   */
  peerHandshakesMax: 128,
  /** Unanswered calls to one peer. */
  peerCallsMax: 10_000,
  /**
   * Memory that all client nodes together can hold at one server, in incomplete frames, running calls, and unsent replies. Beyond
   * it, the connection that holds the most is closed.
   */
  clientNodesBytesMax: 128 * MIB,
  /** Length of a client's request id, in characters. */
  requestIdCharsMax: 128,
  /** How long a request id is remembered, in log time. */
  requestIdRetentionMs: 15 * 60_000,
  /**
   * How long a request id is remembered even if its owner is far above its quota. That owner's new requests are refused instead.
   * The time outlasts the retries of a call.
   */
  requestIdRetentionMsMin: 60_000,
  /**
   * Memory for the remembered request ids and outcomes of all owners, about 0.4 KB each. Beyond it, ids that are not numbered
   * within a session are refused. At 1.4 times as much, the largest owner loses its oldest ids.
   */
  requestBytesMax: 96 * MIB,
  /**
   * Largest span between the oldest unconfirmed and the newest request number of a session. The outcomes of these requests must
   * fit into one record of a snapshot.
   */
  requestsOpenMax: 4_000,
  /** Number of services in one write. */
  servicesPerWriteMax: 1_000,
  /** Number of instances of one service. */
  serviceNodesMax: 10_000,
  /**
   * Number of instances in one `POST /service`, across all its services. Validating and applying each block the event loop for 10
   * to 30 µs per instance.
   */
  serviceNodesPerWriteMax: 10_000,
  /** Size of all instance definitions of one service, as JSON in UTF-8. The service must fit into one message. */
  serviceBytesMax: 7 * MIB,
  /** Id of an instance, in characters: enough for host, port, and a suffix. */
  instanceIdCharsMax: 300,
  instanceChecksMax: 8,
  /** Length of the request body that a check sends, in characters. */
  checkBodyCharsMax: 16_384,
  /**
   * Number of tags of an instance. This limit and the next are generous, because Traefik and fabio keep their routing rules in
   * tags.
   */
  instanceTagsMax: 1_000,
  tagCharsMax: 16_384,
  /** Length of the text in an application's status report, in characters. */
  reportOutputCharsMax: 256,
  /** Length of a check's output in the replicated state, in characters. It leaves room for the text of a status report. */
  checkOutputCharsMax: 320,
  /** Longest wait for a change or a lock. */
  watchWaitMsMax: 600_000,
  /**
   * Memory for changes that wait for slow consumers. It applies to all streams of a node together, of which one caller gets at
   * most half, and to each watch of the client library. Beyond it, a watch continues from the history, and may get `compacted`.
   */
  watchQueueBytesMax: 32 * MIB,
  /**
   * Number of unanswered calls on one WebSocket, not counting calls that wait on purpose. Beyond it, the node stops reading the
   * socket.
   */
  socketCallsMax: 512,
  /** Total size of the messages of the calls that `socketCallsMax` counts. */
  socketCallsBytesMax: 2 * MIB,
  /** Time within which a WebSocket must present a valid token. */
  socketAuthMsMax: 5_000,
  /** Size of a message on a WebSocket before it has presented a valid token: enough for `AUTH`. */
  socketAuthBytesMax: 2 * KIB,
  /** Size of a message on a WebSocket; parsing this much takes about 2 ms. Larger requests use HTTP. */
  socketMessageBytesMax: 256 * KIB,
  /** Number of watches in the cache of a client node. Each keeps one call open at a server; a watch of services keeps two. */
  cacheWatchesMax: 1_000,
  /** Time without a read after which a client node closes a watch of its cache. */
  cacheIdleMs: 600_000,
  /** Oldest cached data with which a client node answers while it has no server. It covers an outage over a long weekend. */
  cacheStaleMsMax: 72 * 3_600_000,
  /** Longest wait for the propagation of a mode change. */
  propagationWaitMsMax: 60_000,
  /** How long drains keep waiting for a subscriber that has no open call, or whose member has restarted. */
  subscriberAbsenceMsMax: 5_000,
  /**
   * Number of one member's subscribers that are named in a list, or reported as pending by a drain. Further subscribers are only
   * counted.
   */
  subscribersListedMax: 1_000,
  instanceMetaMax: 100,
  /**
   * Number of instances that one `GET /balance` chooses. It is small because with policy `hash`, each choice scans all instances.
   */
  balanceCountMax: 100,
  /**
   * Memory for the cached balancers of a node, which fits about 70,000 instances. DNS gets the same amount again for its
   * endpoints. Beyond it, the least recently used entries are removed.
   */
  serviceCacheBytesMax: 48 * MIB,
  /** Memory for the encoded replies that one port keeps. Beyond it, the least recently used ones are removed. */
  replyCacheBytesMax: 8 * MIB,
  /** Number of services that get their own metrics. Each needs several time series. */
  metricServicesMax: 1_000,
  /** Number of instances, across all services, that get their own metrics. */
  metricInstancesMax: 1_000,
  /** Length of the name of a service, node, or group, in characters. */
  nameCharsMax: 128,
  /** Range of check intervals. */
  checkIntervalMsMin: 100,
  checkIntervalMsMax: 86_400_000,
  /**
   * Number of checks that one node starts at a time, so that they do not block the event loop. Each occupies a slot for up to
   * `checkSlotMs`.
   */
  checksAtOnceMax: 256,
  /** Milliseconds after which a check that waits for its target releases its slot: most targets respond sooner. */
  checkSlotMs: 100,
  /** Unfinished checks of one node: each uses a file descriptor. */
  checksOpenMax: 4_096,
  /** Number of recent change events kept in memory, from which watches can continue. */
  changesRetainedMax: 10_000,
  /** Memory for those change events, including the old and the new version of each changed record. */
  changesRetainedBytesMax: 32 * MIB,
  /** Size of a key's value, and of a transaction's body, in the Consul API. Consul has the same limit. */
  consulValueBytesMax: 512 * KIB,
  /** Size of any other body in the Consul API. */
  consulBodyBytesMax: 128 * KIB,
  /**
   * Size of the requests that an agent saves during an outage; one token can use half. It is small because the agent rewrites all
   * of them for each new request.
   */
  agentKeptBytesMax: 1024 * KIB,
  /** Operations of one transaction in the Consul API; as in Consul. */
  consulOperationsMax: 128,
  /**
   * Number of keys that the `get-tree` operations of one Consul transaction cover. Each key becomes a comparison in one log
   * entry.
   */
  consulTreeKeysMax: 5_000,
  /**
   * Size of the data that may be overwritten while a listing of the Consul API is being sent, before the listing is aborted. All
   * listings together keep at most twice as much old data.
   */
  listingReplacedBytesMax: 32 * MIB,
  /**
   * Number of query parameters in the Consul API. It is small because each `tag` and `node-meta` is compared with every instance.
   */
  consulParametersMax: 24,
  /** Length of the parameter `filter` in the Consul API, which is evaluated for every element of a list. */
  consulFilterCharsMax: 2_048,
  /**
   * Default of `Dns.udpBytesMax` for replies to other machines. A reply of this size is not fragmented, and limits the traffic
   * that a forged sender address can cause.
   */
  dnsUdpBytesMax: 1_232,
  /**
   * Bytes of DNS replies per second over UDP to one address. Further replies in that second are empty and marked as truncated, so
   * that resolvers use TCP.
   */
  dnsBytesPerSecondMax: 256 * KIB,
  /**
   * Number of addresses that each get their own `dnsBytesPerSecondMax` in one second. All further addresses share one allowance.
   */
  dnsAddressesMax: 10_000,
  /** DNS queries over UDP that wait for the state or the network; further ones are dropped. */
  dnsPendingMax: 1_000,
  /** Number of DNS connections, each with one query at a time. Beyond it, the address with the most loses its oldest connection. */
  dnsConnectionsMax: 128,
  /** Time within which a DNS connection must send its next query and accept the reply (RFC 7766 §6.2.3). */
  dnsIdleMs: 10_000,
  /** Members of one cluster. */
  membersMax: 64,
} as const);
