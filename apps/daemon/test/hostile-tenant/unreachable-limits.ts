import { type AttacksByLimit, TestedElsewhere } from "./attack.ts";

const testsIn = (file: string) => (test: string) => new TestedElsewhere(`packages/${file}.test.ts`, test);
const ledger = testsIn("store/src/core/ledger");
const requestIds = testsIn("store/src/requests/request-ids");
const versions = testsIn("store/src/keys/key-versions");
const cache = testsIn("server/src/client-node/cache");
const replication = testsIn("raft/test/paper-replication-leader");
const codec = testsIn("wire/src/codec/raft-codec");
const admission = testsIn("wire/src/peers/admission");

/** The limits that no single caller of the API can reach. */
export const UNREACHABLE_LIMITS = {
  // The quota of one owner ends first.
  leasesMax: ledger("all owners together are refused more"),
  lockClaimsMax: ledger("all owners together are refused more"),
  requestBytesMax: requestIds("ids without a number are refused beyond their limit"),
  versionsMax: testsIn("store/test/quotas")("at the total of versions, the largest owner makes room"),
  versionsBytesMax: versions("large values are limited by their size"),

  // A limit of requests or of accounts ends first.
  checkOutputCharsMax: testsIn("server/src/leader/checks/status-publisher")("the largest write fits an entry"),
  entryPayloadBytesMax: replication("a payload above the maximum size is rejected without effect"),
  uncommittedBytesMax: replication("proposals beyond the uncommitted limit are rejected as busy"),
  frameBytesMax: testsIn("wire/src/codec/frame-decoder")("encoding a frame above the size limit is refused"),
  sendQueueBytesMax: testsIn("wire/src/connection/connection")(
    "a connection drops frames beyond the limit of its send queue",
  ),
  peerCallsMax: testsIn("wire/src/peers/tcp-peers")("a peer cannot run more simultaneous calls than the limit"),

  // It takes the right `admin`.
  removedNodesMax: new TestedElsewhere(
    "packages/store/src/access/removed-nodes.test.ts",
    "the same node is forgotten at the limit",
  ),
  tokensBytesMax: testsIn("store/test/access")("a reusable invitation leaves a quarter of the room for other tokens"),
  rolesBytesMax: testsIn("store/test/access")("roles beyond the size of all roles are rejected"),

  // Sizes and times by which a node divides its own work.
  requestIdRetentionMs: testsIn("store/test/snapshot")("expired and retained requests are equal on a restored node"),
  requestIdRetentionMsMin: testsIn("store/test/quotas")("keeps the outcomes of its last minute"),
  subscriberAbsenceMsMax: testsIn("server/src/features/watches/propagation")("a caller that has lost its connection"),
  cacheWatchesMax: cache("a token that reads many keys displaces only its own names"),
  cacheIdleMs: cache("an idle name leaves"),
  cacheStaleMsMax: cache("without a server, a copy answers until it is too old"),
  checkSlotMs: testsIn("health/test/hanging-targets")("new targets that hang do not delay the checks of others"),
  appendEntriesMax: testsIn("raft/test/write-limits")("are sent to a follower in several messages"),
  appendBytesMax: replication("an append is limited by bytes but has at least one entry"),
  inflightAppendsMax: replication("the window limits the appends in flight"),
  snapshotChunkBytes: testsIn("store/test/snapshot")("a large snapshot has full chunks except for the last"),

  // They are on the ports for other nodes.
  termMax: codec("a term above 2^52"),
  indexMax: codec("an index with a log id above the safe integers"),
  membersMax: testsIn("raft/test/paper-membership")("a membership above the limit"),
  handshakeTimeoutMs: testsIn("wire/test/handshake")("a listener closes slow handshakes at the timeout"),
  handshakeWaitMsMax: testsIn("wire/test/fleet")("a client node waits for a busy server"),
  clientNodesMax: testsIn("wire/test/fleet")("a client node beyond the limit is told so"),
  smallClusterMachinesMax: cache("DNS follows only the names that it was asked for in a large cluster"),
  peerConnectionsMax: admission("a full port refuses connections until one closes"),
  peerConnectionsPerAddressMax: admission("one address is limited to its share"),
  peerHandshakesMax: admission("at the limit of pending handshakes"),
  clientNodesBytesMax: testsIn("wire/test/hostile-client")("the memory of client nodes is limited"),
} satisfies Partial<AttacksByLimit>;
