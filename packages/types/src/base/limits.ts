// The comments in `LIMITS` are the text of docs/reference/limits.md.

const KIB = 1024;
const MIB = 1024 * KIB;

/**
 * All limits of the system. Sizes are in bytes, times in milliseconds.
 * Limits are consistent: a command fits into an entry, an entry into a record, and a batch into a frame.
 */
export const LIMITS = Object.freeze({
  // Table: A request

  /** Size of the body of an HTTP request that writes keys or services. Beyond the limit, the error is `DISTER_ERR_TOO_LARGE`. */
  httpBodyBytesMax: 4 * MIB,
  /** Size of the body of any other HTTP request. Beyond the limit, the error is `DISTER_ERR_TOO_LARGE`. */
  httpSmallBodyBytesMax: 64 * KIB,
  /**
   * Bytes read and discarded from a rejected request, so that its client can read the reply. Beyond the limit, the connection is
   * closed.
   */
  httpDiscardedBytesMax: 64 * MIB,
  /** Number of headers in an HTTP request; a request with more gets 431. */
  httpHeadersMax: 100,
  /** Pipelined requests on one HTTP connection that wait for earlier replies. Beyond the limit, the connection is closed. */
  httpPipelinedMax: 32,
  /** Nesting levels of a JSON body, or of a file in HCL: services need 6. Beyond the limit, the error is `DISTER_ERR_BODY`. */
  jsonDepthMax: 16,
  /**
   * Size of a message on a WebSocket; parsing this much takes about 2 ms. Larger requests use HTTP. Beyond the limit, the socket
   * is closed with code 1009.
   */
  socketMessageBytesMax: 256 * KIB,
  /**
   * Size of a message on a WebSocket before it has presented a valid token: enough for `AUTH`. Beyond the limit, the message is
   * not parsed, and gets `DISTER_ERR_TOKEN`.
   */
  socketAuthBytesMax: 2 * KIB,
  /** Time within which a WebSocket must present a valid token. Beyond the limit, the socket is closed with code 1008. */
  socketAuthMsMax: 5_000,
  /**
   * Number of unanswered calls on one WebSocket, not counting calls that wait on purpose. Beyond the limit, the node stops
   * reading the socket.
   */
  socketCallsMax: 512,
  /**
   * Total size of the messages of the calls that `socketCallsMax` counts. Beyond the limit, the node stops reading the socket
   * until a call ends.
   */
  socketCallsBytesMax: 2 * MIB,
  /** Length of a client's request id, in characters. Beyond the limit, the error is `DISTER_ERR_INVALID`. */
  requestIdCharsMax: 128,
  /** Longest wait for a change or a lock. Beyond the limit, the error is `DISTER_ERR_INVALID`. */
  watchWaitMsMax: 600_000,
  /** Longest wait for the propagation of a mode change. Beyond the limit, the error is `DISTER_ERR_INVALID`. */
  propagationWaitMsMax: 60_000,
  /** How long drains keep waiting for a subscriber that has no open call, or whose member has restarted. */
  subscriberAbsenceMsMax: 5_000,
  /**
   * Number of one member's subscribers that are named in a list, or reported as pending by a drain. Further subscribers are only
   * counted.
   */
  subscribersListedMax: 1_000,
  /**
   * Size of a key or of the name of a lock, in UTF-8: long enough for any path, short enough for an index page. Beyond the limit,
   * the error is `DISTER_ERR_INVALID`.
   */
  keyBytesMax: 1 * KIB,
  /**
   * Size of a value, in UTF-8. Values are meant for configuration and not for files, and must stay well below the size of a log
   * entry. Beyond the limit, the error is `DISTER_ERR_INVALID`; as a body, `DISTER_ERR_TOO_LARGE`.
   */
  valueBytesMax: 1 * MIB,
  /**
   * Number of keys in one write, or in the prefixes that it deletes. They form one log entry, which is applied at once. Beyond
   * the limit, the error is `DISTER_ERR_INVALID`.
   */
  keysPerWriteMax: 10_000,
  /**
   * Number of keys that `GET /kv` returns without parameters, as in the original. Beyond the limit, the error is
   * `DISTER_ERR_TOO_MANY_KEYS`.
   */
  keysListedMax: 1_000,
  /** Number of keys or services in one page. Beyond the limit, the page ends; continue with `next`. */
  pageKeysMax: 1_000,
  /** Number of keys that one page with `contains` examines. Beyond the limit, the page ends; continue with `next`. */
  searchedKeysMax: 10_000,
  /**
   * Size of the keys and values in one page. The page ends with the record that reaches this size. Reading this much takes about
   * 5 ms.
   */
  pageBytesMax: 1 * MIB,
  /** Number of instances in one page of services. The page ends with the service that reaches this number. */
  pageInstancesMax: 1_000,
  /**
   * Number of comparisons in one `POST /api/v1/transactions`, and number of operations in each of its branches. Beyond the limit, the error is
   * `DISTER_ERR_INVALID`.
   */
  txnOperationsMax: 1_000,
  /**
   * Size of the records that one transaction returns, in UTF-8. It is small because the result is stored, in case the request is
   * repeated. Beyond the limit, the error is `DISTER_ERR_TOO_LARGE`.
   */
  txnReadBytesMax: 64 * KIB,
  /** Number of leases that one request renews or ends. Beyond the limit, the error is `DISTER_ERR_INVALID`. */
  leasesPerWriteMax: 1_000,
  /** Shortest time to live (TTL) of a lease. Below the limit, the error is `DISTER_ERR_INVALID`. */
  leaseTtlMsMin: 1_000,
  /** Longest TTL of a lease, and longest delay of a lock. Beyond the limit, the error is `DISTER_ERR_INVALID`. */
  leaseTtlMsMax: 86_400_000,
  /** Size of the message that explains a write of a key, in UTF-8. Beyond the limit, the error is `DISTER_ERR_INVALID`. */
  keyMessageBytesMax: 1 * KIB,
  /** Size of the text that the holder of a lock publishes, in UTF-8. Beyond the limit, the error is `DISTER_ERR_INVALID`. */
  lockValueBytesMax: 1 * KIB,
  /** Number of services or status reports in one request. Beyond the limit, the error is `DISTER_ERR_INVALID`. */
  servicesPerWriteMax: 1_000,
  /**
   * Number of instances, and of checks, in one registration. Validating and applying each block the event loop for 10 to 30 µs
   * per instance. Beyond the limit, the error is `DISTER_ERR_INVALID`.
   */
  instancesPerWriteMax: 10_000,
  /**
   * Length of the name of a service, token, role, node, or group, in characters. Beyond the limit, the error is
   * `DISTER_ERR_INVALID`.
   */
  nameCharsMax: 128,
  /**
   * Length of the id of an instance or a check, in characters: enough for host, port, and a suffix. Beyond the limit, the error
   * is `DISTER_ERR_INVALID`.
   */
  instanceIdCharsMax: 300,
  /** Number of checks of an instance. Beyond the limit, the error is `DISTER_ERR_INVALID`. */
  instanceChecksMax: 8,
  /** Length of the request body that a check sends, in characters. Beyond the limit, the error is `DISTER_ERR_INVALID`. */
  checkBodyCharsMax: 16_384,
  /**
   * Number of tags of an instance. This limit and the next are generous, because Traefik and fabio keep their routing rules in
   * tags. Beyond the limit, the error is `DISTER_ERR_INVALID`.
   */
  instanceTagsMax: 1_000,
  /** Length of a tag, in characters. Beyond the limit, the error is `DISTER_ERR_INVALID`. */
  tagCharsMax: 16_384,
  /** Number of names in the `meta` of an instance. Beyond the limit, the error is `DISTER_ERR_INVALID`. */
  instanceMetaMax: 100,
  /** Shortest interval or TTL of a check. Below the limit, the error is `DISTER_ERR_INVALID`. */
  checkIntervalMsMin: 100,
  /** Longest interval or TTL of a check. Beyond the limit, the error is `DISTER_ERR_INVALID`. */
  checkIntervalMsMax: 86_400_000,
  /**
   * Length of the text in an application's status report, in characters. Beyond the limit, the error is `DISTER_ERR_INVALID`; the
   * Consul API shortens the text.
   */
  reportOutputCharsMax: 256,
  /**
   * Number of instances that one `GET /api/v1/services/{name}/balance` chooses. It is small because with policy `hash`, each choice scans all instances.
   * Beyond the limit, the error is `DISTER_ERR_INVALID`.
   */
  balanceCountMax: 100,
  /**
   * Number of rules or roles in a token, of rules in a role, and of tokens or roles in one request. Beyond the limit, the error
   * is `DISTER_ERR_INVALID`.
   */
  rulesMax: 100,
  /**
   * Size of a key's value, and of a transaction's body, in the Consul API. Consul has the same limit. Beyond the limit, the
   * status is 413.
   */
  consulValueBytesMax: 512 * KIB,
  /** Size of any other body in the Consul API. Beyond the limit, the status is 413. */
  consulBodyBytesMax: 128 * KIB,
  /** Size of a service file in HCL. A larger file is refused. */
  hclBytesMax: MIB,
  /**
   * Size of the requests that an agent saves during an outage; one token can use half. It is small because the agent rewrites all
   * of them for each new request. Beyond the limit, the status is 500.
   */
  agentKeptBytesMax: 1024 * KIB,
  /** Operations of one transaction in the Consul API; as in Consul. Beyond the limit, the status is 413. */
  consulOperationsMax: 128,
  /**
   * Number of keys that the `get-tree` operations of one Consul transaction cover. Each key becomes a comparison in one log
   * entry. Beyond the limit, the status is 413.
   */
  consulTreeKeysMax: 5_000,
  /**
   * Number of query parameters in the Consul API. It is small because each `tag` and `node-meta` is compared with every instance.
   * Beyond the limit, the status is 400.
   */
  consulParametersMax: 24,
  /**
   * Length of the parameter `filter` in the Consul API, which is evaluated for every element of a list. Beyond the limit, the
   * status is 400.
   */
  consulFilterCharsMax: 2_048,

  // Table: The account of a caller

  /**
   * Number of connections to the API and the Consul API of one node. Two thirds of them can be WebSockets and requests that wait.
   * A node's total is at most one connection for each 64 KiB of the heap, and half of the file descriptors. Resource:
   * `connections`, `lastingConnections`.
   */
  connectionsMax: 65_536,
  /**
   * Memory for requests that are being received or handled. One caller's part stays below half of `uncommittedBytesMax`. A node's
   * total is at most an eighth of the heap. Resource: `callBytes`.
   */
  callBytesMax: 192 * MIB,
  /**
   * Memory of watches and of requests that wait. A node's total is at most an eighth of the heap. Each client node adds 96 KiB to
   * the total of its server, so one token that all machines share has room for seven blocking queries on each. Resource:
   * `waitBytes`.
   */
  waitBytesMax: 512 * MIB,
  /**
   * Memory for renewals of leases and reports of checks. It holds about 7,000 of these calls at a time, which is fewer than
   * `peerCallsMax`. A node's total is at most a sixteenth of the heap. Resource: `renewalBytes`.
   */
  renewalBytesMax: 48 * MIB,
  /**
   * Memory of replies and events that callers have not received yet. A node's total is at most an eighth of the heap. Resource:
   * `replyBytes`.
   */
  replyBytesMax: 256 * MIB,
  /**
   * Memory for changes that wait for slow consumers. It applies to all streams of a node together, of which one caller gets at
   * most half, and to each watch of the client library. Beyond the limit, a watch continues from the history, and may get
   * `compacted`. A node's total is at most an eighth of the heap. Resource: `queueBytes`.
   */
  watchQueueBytesMax: 32 * MIB,

  // Table: The quota of an owner

  /**
   * Default limit on the size of one owner's keys, services, leases, and locks: about 170,000 small keys, or 30,000 instances.
   * It grows to half of `State.bytesMax`, and to 16 KiB, or about eight instances, for each machine. It never exceeds three
   * quarters of `State.bytesMax`. Beyond the limit, the error is `DISTER_ERR_QUOTA`. Resource: `bytes`.
   */
  ownerBytesMax: 48 * MIB,
  /**
   * Default limit on one owner's leases, including sessions of Consul: a tenth of the total. From 2,000 machines on, it is five
   * for each machine. Beyond the limit, the error is `DISTER_ERR_QUOTA`. Resource: `leases`.
   */
  ownerLeasesMax: 10_000,
  /**
   * Default limit on one owner's claims, which are held, awaited, and delayed locks: a tenth of the total. Beyond the limit, the
   * error is `DISTER_ERR_QUOTA`. Resource: `claims`.
   */
  ownerClaimsMax: 10_000,
  /**
   * Default limit on one owner's part of `requestBytesMax`: about 40,000 writes with an `Idempotency-Key`. From 4,096 machines
   * on, it is 4 KiB, or ten writes, for each machine. Beyond the limit, the owner loses its ids that are older than a minute. If
   * it has none, the error is `DISTER_ERR_QUOTA`, with `Retry-After`. Resource: `requestBytes`.
   */
  ownerRequestBytesMax: 16 * MIB,
  /**
   * Default limit on how often one owner's checks run per minute, without `ttl` checks: enough for 10,000 instances at the
   * default interval. From 1,500 machines on, it is 200 for each machine, which is six instances. Beyond the limit, the error is
   * `DISTER_ERR_QUOTA`. Resource: `probes`.
   */
  ownerProbesMax: 300_000,
  /**
   * Default limit on the earlier versions of one owner's keys. Beyond the limit, the owner loses its oldest versions. Resource:
   * `versions`.
   */
  ownerVersionsMax: 5_000,
  /**
   * Default limit on the total size of one owner's earlier versions. Beyond the limit, the owner loses its oldest ones. Resource:
   * `versionBytes`.
   */
  ownerVersionsBytesMax: 8 * MIB,

  // Table: One record

  /** Number of earlier versions kept for one key. Beyond the limit, the oldest version is removed. */
  keyVersionsMax: 20,
  /** Total size of the keys and values in the earlier versions of one key. Beyond the limit, the oldest version is removed. */
  keyVersionsBytesMax: 1 * MIB,
  /**
   * Number of keys attached to one lease. They are all deleted at once when the lease ends. Beyond the limit, the error is
   * `DISTER_ERR_BUSY`.
   */
  leaseKeysMax: 10_000,
  /** Number of claims for one lock: its holder and those that wait. Beyond the limit, the error is `DISTER_ERR_BUSY`. */
  claimsPerLockMax: 1_000,
  /**
   * Number of instances of one service: one on each machine of the largest fleet. Beyond the limit, the error is
   * `DISTER_ERR_INVALID`.
   */
  serviceInstancesMax: 10_000,
  /**
   * Size of all instance definitions of one service, as JSON in UTF-8. The service must fit into one message. That leaves 730
   * bytes for each of 10,000 instances. Beyond the limit, the error is `DISTER_ERR_TOO_LARGE`.
   */
  serviceBytesMax: 7 * MIB,
  /**
   * Length of a check's output in the replicated state, in characters. It leaves room for the text of a status report. Beyond the
   * limit, the output is shortened.
   */
  checkOutputCharsMax: 320,
  /**
   * Largest span between the oldest unconfirmed and the newest request number of a session. The outcomes of these requests must
   * fit into one record of a snapshot. Beyond the limit, the error is `DISTER_ERR_BUSY`.
   */
  requestsOpenMax: 4_000,
  /**
   * Size of the stored results of one session of request ids. A session must fit into one record of a snapshot. Beyond the limit,
   * the error is `DISTER_ERR_BUSY`.
   */
  sessionRecordsBytesMax: 2 * MIB,

  // Table: The cluster

  /**
   * Number of leases of all owners together: ten for each machine of the largest fleet. Beyond the limit, the error is
   * `DISTER_ERR_BUSY`. Metric: `dister_owner_used`.
   */
  leasesMax: 100_000,
  /**
   * Number of claims for all locks together: held, awaited, and delayed ones. Beyond the limit, the error is `DISTER_ERR_BUSY`.
   * Metric: `dister_owner_used`.
   */
  lockClaimsMax: 100_000,
  /**
   * Memory for the remembered request ids and outcomes of all owners, about 0.4 KB each. Without tokens, this is the quota.
   * Beyond the limit, the error is `DISTER_ERR_BUSY` for a write with an `Idempotency-Key`; at 1.4 times as much, the largest
   * owner loses its oldest ids. Metric: `dister_owner_used`.
   */
  requestBytesMax: 96 * MIB,
  /**
   * How long a request id is remembered while its owner is below its quota, in log time. Beyond the limit, a repeated write is
   * applied again.
   */
  requestIdRetentionMs: 15 * 60_000,
  /**
   * How long a request id is remembered even if its owner is at its quota. That owner's new requests are refused instead.
   * The time outlasts the retries of a call. Beyond the limit, a repeated write can be applied again. Metric:
   * `dister_owner_used`.
   */
  requestIdRetentionMsMin: 60_000,
  /**
   * Number of earlier versions kept for all keys together. Beyond the limit, the largest owner loses its oldest versions. Metric:
   * `dister_owner_used`.
   */
  versionsMax: 10_000,
  /**
   * Total size of the keys and values in all earlier versions. Beyond the limit, the largest owner loses its oldest versions.
   * Metric: `dister_owner_used`.
   */
  versionsBytesMax: 16 * MIB,
  /**
   * Number of recent changes of all owners from which watches can continue. One large write can fill them, but deletions do not
   * count. Beyond the limit, a watch from an older log id gets `compacted`.
   */
  changesRetainedMax: 10_000,
  /**
   * Memory for those changes, including the old and the new version of each changed record. Deletions have as much again. Beyond
   * the limit, a watch from an older log id gets `compacted`.
   */
  changesRetainedBytesMax: 32 * MIB,
  /**
   * Stored size of all tokens. The token of a node with four services takes about 250 bytes. Joins with a reusable invitation
   * stop at three quarters, or about 25,000 machines, so that room remains for administrators. A machine that is gone keeps its
   * token until `dister node rm`. Beyond the limit, the error is `DISTER_ERR_TOO_LARGE`.
   */
  tokensBytesMax: 8 * MIB,
  /**
   * Number of removed client nodes whose certificates the servers refuse. Beyond the limit, the oldest removals are forgotten, which
   * matters only if their certificates have not expired. A server warns when it has seen 80 % of this number within 90 days, and since
   * its start.
   */
  removedNodesMax: 100_000,
  /** Stored size of all roles. Beyond the limit, the error is `DISTER_ERR_TOO_LARGE`. */
  rolesBytesMax: MIB,
  /** Members of one cluster. Beyond the limit, the error is `DISTER_ERR_MEMBERSHIP`. Metric: `dister_raft_members`. */
  membersMax: 64,

  // Table: A node

  /**
   * Number of checks that one node starts at a time, so that they do not block the event loop. Each occupies a slot for up to
   * `checkSlotMs`. Beyond the limit, the others wait. Metric: `dister_checks_late_total`.
   */
  checksAtOnceMax: 256,
  /** Milliseconds after which a check that waits for its target releases its slot: most targets respond sooner. */
  checkSlotMs: 100,
  /**
   * Number of unfinished checks of one node. Each uses a file descriptor, and together they get at most a quarter of those.
   * Beyond the limit, the others wait. Metric: `dister_checks_late_total`.
   */
  checksOpenMax: 4_096,
  /**
   * Memory for the cached balancers of a node, which fits about 70,000 instances. DNS gets the same amount again for its
   * endpoints. Beyond the limit, the least recently used entries are removed, and their round-robin starts again.
   */
  serviceCacheBytesMax: 48 * MIB,
  /**
   * Memory for encoded lists of instances, for the API and again for the Consul API. Beyond the limit, the least recently used
   * are encoded again.
   */
  replyCacheBytesMax: 8 * MIB,
  /**
   * Size of the data that may be overwritten while a listing of the Consul API is being sent, before the listing is aborted. All
   * listings together keep at most twice as much old data.
   */
  listingReplacedBytesMax: 32 * MIB,
  /**
   * Number of services that get their own metrics. Each needs several time series. Beyond the limit, the others are left out.
   * Metric: `dister_services_left_out`.
   */
  metricServicesMax: 1_000,
  /**
   * Number of instances, across all services, that get their own metrics. Beyond the limit, the others are left out. Metric:
   * `dister_check_latency_left_out`.
   */
  metricInstancesMax: 1_000,
  /**
   * Concurrent backups of one node: each one delays checkpoints of the database. Beyond the limit, the error is
   * `DISTER_ERR_BUSY`.
   */
  backupsAtOnceMax: 2,
  /** Number of audit lines in ten seconds for refusals with the same code and token name. Further refusals are only counted. */
  auditRefusalsMax: 100,
  /**
   * Default of `Dns.udpBytesMax` for replies to other machines. A reply of this size is not fragmented, and limits the traffic
   * that a forged sender address can cause. Beyond the limit, the reply is truncated.
   */
  dnsUdpBytesMax: 1_232,
  /**
   * Bytes of DNS replies per second over UDP to one address. Further replies in that second are empty and marked as truncated, so
   * that resolvers use TCP. Metric: `dister_dns_limited_total`.
   */
  dnsBytesPerSecondMax: 256 * KIB,
  /**
   * Number of addresses that each get their own `dnsBytesPerSecondMax` in one second. All further addresses share one allowance.
   */
  dnsAddressesMax: 10_000,
  /**
   * DNS queries over UDP that wait for the state or the network; further ones are dropped. Metric: `dister_dns_limited_total`.
   */
  dnsPendingMax: 1_000,
  /**
   * Number of DNS connections, each with one query at a time. Beyond the limit, the address with the most loses its oldest
   * connection. Metric: `dister_dns_limited_total`.
   */
  dnsConnectionsMax: 128,
  /**
   * Time within which a DNS connection must send its next query and accept the reply (RFC 7766 §6.2.3). Beyond the limit, the
   * connection is closed. Metric: `dister_dns_limited_total`.
   */
  dnsIdleMs: 10_000,

  // Table: The cache of a client node

  /**
   * Number of names that the cache of a client node follows: keys, services, and nodes, counted for each token that reads them.
   * Beyond the limit, the token with the most loses its least recently read name, whose next read then needs a server. Names that do
   * not exist displace only each other. Metric: `dister_client_cache_watches`.
   */
  cacheWatchesMax: 5_000,
  /**
   * Time without a read after which a client node stops following a key or the list of all services, while it has a server. For a
   * name that does not exist, the time is one minute. For one service, it is `cacheStaleMsMax`.
   */
  cacheIdleMs: 600_000,
  /**
   * Oldest cached data with which a client node answers while it has no server. It covers an outage over a long weekend. Beyond
   * the limit, the error is `DISTER_ERR_NO_SERVER`, and SERVFAIL in DNS.
   */
  cacheStaleMsMax: 72 * 3_600_000,

  // Table: Between nodes

  /**
   * Number of client nodes that one server accepts. A server accepts fewer if it has less than
   * 256 KiB of heap and one file descriptor for each. When the whole cluster has so many machines, a new one is refused, and is told why. Metric:
   * `dister_client_nodes_max`.
   */
  clientNodesMax: 10_000,
  /**
   * Number of machines up to which DNS on a client node follows all services, and so answers even a new name during an outage. Beyond
   * the limit, it follows the names that it was asked for.
   */
  smallClusterMachinesMax: 50,
  /**
   * Number of incoming connections to one peer port, without the established ones of client nodes. It is at most a sixteenth of the
   * open files. Beyond the limit, a new connection is closed. Metric: `dister_peer_connections`.
   */
  peerConnectionsMax: 512,
  /**
   * Number of incoming connections from one address (for IPv6, one /64 network). It leaves room for all members behind one
   * address. As many client nodes can share an address and a secret or certificate, or a fifth of those that the server accepts
   * if that is more. Beyond the limit, a new connection is closed.
   */
  peerConnectionsPerAddressMax: 256,
  /**
   * Number of incoming connections whose handshake has begun. Beyond the limit, the address with the most loses its oldest
   * connection, so that idle connections displace each other and not the connections of nodes.
   */
  peerHandshakesMax: 128,
  /** Time from connecting to a peer until the handshake must be complete. Beyond the limit, the connection is closed. */
  handshakeTimeoutMs: 3_000,
  /**
   * Further time for the handshake of a client node, which may have to wait for a busy server, or be busy itself. Beyond the limit, the
   * connection is closed, and the client node tries again.
   */
  handshakeWaitMsMax: 30_000,
  /**
   * Memory that all client nodes together can hold at one server, in incomplete frames, running calls, and unsent replies. Each
   * connected client node adds 64 KiB to it. Beyond the limit, the connection that holds the most is closed.
   */
  clientNodesBytesMax: 128 * MIB,
  /** Unanswered calls to one peer. Beyond the limit, the error is `DISTER_ERR_BUSY`. Metric: `dister_peer_calls_total`. */
  peerCallsMax: 10_000,
  /**
   * Size of the unsent frames to one peer. Beyond the limit, messages of Raft are dropped, and calls fail, also those whose
   * answers do not fit. Metric: `dister_peer_calls_total`.
   */
  sendQueueBytesMax: 64 * MIB,
  /** Body of one frame on a peer connection. Beyond the limit, the connection is closed. */
  frameBytesMax: 16 * MIB,
  /** Payload bytes of uncommitted writes at the leader. Beyond the limit, the error is `DISTER_ERR_BUSY`. */
  uncommittedBytesMax: 64 * MIB,
  /**
   * Payload of one log entry; with its header it must fit the 23-bit length of an index item (8,388,607). Beyond the limit, the
   * error is `DISTER_ERR_TOO_LARGE`.
   */
  entryPayloadBytesMax: 7 * MIB,
  /** Entries in one append or one AppendEntries message. Beyond the limit, the other entries follow in the next message. */
  appendEntriesMax: 4_096,
  /**
   * Payload bytes that are sent in one AppendEntries message, or applied in one turn of the event loop. A single entry may be
   * larger. Beyond the limit, the other entries follow in the next message.
   */
  appendBytesMax: 32 * KIB,
  /**
   * Unanswered AppendEntries messages to one follower. Beyond the limit, the leader waits. Metric:
   * `dister_raft_peer_lag_entries`.
   */
  inflightAppendsMax: 64,
  /** One chunk of a snapshot. */
  snapshotChunkBytes: 256 * KIB,
  /**
   * Highest term in a message or entry: far below 2^53, so that a node can always increase its term. Beyond the limit, the
   * message is refused. Metric: `dister_raft_term`.
   */
  termMax: 2 ** 52,
  /**
   * Highest index of a log entry: the log id, `index * 10000 + r`, must be a safe integer. Beyond the limit, the message is
   * refused. Metric: `dister_raft_last_index`.
   */
  indexMax: 900_719_925_473,
} as const);
