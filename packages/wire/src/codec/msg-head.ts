/** The numbers of the message types in use. Numbers that only dister's predecessor, a Go project, has used are never reassigned. */
export const MSG_HEAD = Object.freeze({
  /** Requests the node info of the peer. */
  raftHi: 110,
  /** Reply to `raftHi`. */
  raftHi2: 120,
} as const);
