// Checks a Raft message before it is encoded. Every message passes here, so nothing is allocated while the message is right.

import { ENTRY_KIND, type LogPosition, type RaftMessage } from "@dister/types";
import { type AppendRequest, LOG_ID_RANDOM_SIZE, type RaftMessageType } from "@dister/types/internal";
import {
  checkArray,
  checkBoolean,
  checkBytes,
  checkInteger,
  checkObject,
  checkOneOf,
} from "@dister/types/internal/arguments";

type Check = (field: string, value: unknown) => void;
type Fields<Type> = Exclude<keyof Extract<RaftMessage, { type: Type }>, "type" | "term">;

/** The checks of the fields of each type of message, except `type` and `term`. */
const CHECKS: { readonly [Type in RaftMessageType]: Record<Fields<Type>, Check> } = {
  vote: { pre: checkBoolean, last: checkPosition, transfer: checkBoolean },
  voteReply: { pre: checkBoolean, granted: checkBoolean, asked: checkInteger },
  append: { prev: checkPosition, entries: checkArray, commit: checkInteger },
  appendReply: { ok: checkBoolean, index: checkInteger, hint: checkPosition },
  heartbeat: { commit: checkInteger, leaderCommit: checkInteger, round: checkInteger },
  heartbeatReply: { round: checkInteger },
  damagedReply: { matched: checkInteger, hint: checkPosition },
  readIndex: { id: checkInteger },
  readIndexReply: { id: checkInteger, index: (field, value) => checkInteger(field, value, -1) },
  timeoutNow: {},
  compare: { round: checkInteger },
  compareReply: {
    round: checkInteger,
    last: checkPosition,
    scoreCount: checkInteger,
    score: checkInteger,
    leaderAlive: checkBoolean,
  },
  stand: {},
};
const TYPES = Object.keys(CHECKS);
const ENTRY_KINDS = Object.values(ENTRY_KIND);

/** @throws DisterError `DISTER_ERR_INVALID` with the name of the wrong field. */
export function checkRaftMessage(message: RaftMessage): void {
  checkObject("message", message);
  checkOneOf("type", message.type, TYPES);
  checkInteger("term", message.term);
  const checks: Record<string, Check> = CHECKS[message.type];
  for (const name in checks) checks[name]!(name, message[name as keyof RaftMessage]);
  if (message.type === "append") checkEntries(message);
}

export function checkPosition(field: string, value: unknown): void {
  checkObject(field, value);
  const { index, term } = value as LogPosition;
  if (Number.isSafeInteger(index) && index >= 0 && Number.isSafeInteger(term) && term >= 0) return;
  checkInteger(`${field}.index`, index);
  checkInteger(`${field}.term`, term);
}

function checkEntries({ prev, entries }: AppendRequest): void {
  let index = prev.index;
  for (const entry of entries) {
    checkObject("entry", entry);
    // The index of an entry is not sent, so it must follow from the entry's position.
    index++;
    checkInteger("entry.index", entry.index, index, index);
    checkInteger("entry.term", entry.term);
    checkInteger("entry.r", entry.r, 0, LOG_ID_RANDOM_SIZE - 1);
    checkOneOf("entry.kind", entry.kind, ENTRY_KINDS);
    checkBytes("entry.payload", entry.payload);
  }
}
