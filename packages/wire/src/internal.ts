/** What only dister's own packages use. It can change in any release. */
export { decodeRaftMessage, encodeRaftFrame, encodeRaftMessage } from "./codec/raft-codec.ts";
export {
  decodeSnapshotEnd,
  decodeSnapshotFrom,
  decodeSnapshotHeader,
  decodeSnapshotReply,
  encodeSnapshotEnd,
  encodeSnapshotFrom,
  encodeSnapshotHeader,
  encodeSnapshotReply,
  type SnapshotEnd,
} from "./codec/snapshot-codec.ts";
