import { DAMAGED_LOG_MUTATIONS } from "./damaged-log-mutations.ts";
import { MEMBERSHIP_MUTATIONS } from "./membership-mutations.ts";
import type { Mutation } from "./mutation.ts";
import { PROGRESS_MUTATIONS } from "./progress-mutations.ts";

const CORE = "packages/raft/src/core";

const ELECTIONS: readonly Mutation[] = [
  {
    name: "vote-before-durable",
    bug: "a granted vote is sent before it is durable",
    file: `${CORE}/election.ts`,
    find: "if (granted) s.sendAfterWrite(from, reply);",
    replace: "if (granted) s.send(from, reply);",
    seedsMax: 300,
    detectedBy: ["07-one-vote"],
  },
  {
    name: "second-vote",
    bug: "a node without a leader can vote twice in a term",
    file: `${CORE}/election.ts`,
    find: "(s.vote === from || (s.vote === null && s.leader === null)) &&",
    replace: "(s.vote === from || s.leader === null) &&",
    seedsMax: 50,
    detectedBy: ["07-one-vote"],
  },
  {
    name: "up-to-date-by-index",
    bug: "votes compare logs only by their length",
    file: `${CORE}/raft-log.ts`,
    find: "return other.term > own.term || (other.term === own.term && other.index >= own.index);",
    replace: "return other.index >= own.index;",
    seedsMax: 1_000,
    detectedBy: ["04-leader-completeness"],
  },
  {
    name: "late-pre-vote-counts",
    bug: "a late reply to a pre-vote counts as a vote",
    file: `${CORE}/election.ts`,
    find: [
      "  const asked = reply.pre ? s.term + 1 : s.term;",
      '  if (s.role !== (reply.pre ? "preCandidate" : "candidate") || reply.asked !== asked) return;',
    ].join("\n"),
    replace: [
      '  const asked = s.role === "preCandidate" ? s.term + 1 : s.term;',
      '  if ((s.role !== "preCandidate" && s.role !== "candidate") || reply.asked !== asked) return;',
    ].join("\n"),
    seedsMax: 1_000,
    detectedBy: ["01-election-safety", "04-leader-completeness", "exception"],
  },
  {
    name: "half-is-a-majority",
    bug: "half of an even number of voters is a majority",
    file: `${CORE}/quorum.ts`,
    find: "return Math.floor(voters / 2) + 1;",
    replace: "return Math.ceil(voters / 2);",
    seedsMax: 20,
    detectedBy: ["08-committed-on-a-majority", "01-election-safety"],
  },
  {
    name: "no-empty-entry",
    bug: "a new leader does not append an empty entry",
    file: `${CORE}/election.ts`,
    find: "    { index: s.termStart, term: s.term, r: s.drawNonce(), kind: ENTRY_KIND.empty, payload: new Uint8Array(0) },\n",
    replace: "",
    seedsMax: 50,
    detectedBy: ["liveness"],
  },
];

const REPLICATION: readonly Mutation[] = [
  {
    name: "commit-old-term",
    bug: "an entry of an earlier term is committed by counting replicas (Figure 8)",
    file: `${CORE}/replication.ts`,
    find: "if (index <= s.commit || s.log.termAt(index) !== s.term) return;",
    replace: "if (index <= s.commit) return;",
    seedsMax: 300,
    detectedBy: ["04-leader-completeness"],
  },
  {
    name: "leader-counts-itself-early",
    bug: "the leader counts its own entries before they are durable",
    file: `${CORE}/replication.ts`,
    find: "const index = reachedByMajority(s.voters, (voter) => s.progress.get(voter)?.counted ?? 0);",
    replace:
      "const index = reachedByMajority(s.voters, (voter) => (voter === s.id ? s.log.lastIndex : (s.progress.get(voter)?.counted ?? 0)));",
    seedsMax: 20,
    detectedBy: ["08-committed-on-a-majority"],
  },
  {
    name: "learners-count",
    bug: "learners count towards a commit",
    file: `${CORE}/replication.ts`,
    find: "const index = reachedByMajority(s.voters, (voter) => s.progress.get(voter)?.counted ?? 0);",
    replace:
      "const everybody = s.configurations.current.members.map(({ id }) => id);\n  const index = reachedByMajority(everybody, (voter) => s.progress.get(voter)?.counted ?? 0);",
    seedsMax: 50,
    detectedBy: ["08-committed-on-a-majority"],
  },
  {
    name: "doubled-append-truncates",
    bug: "a duplicated append truncates the log after its entries",
    file: `${CORE}/replication.ts`,
    find: "if (fresh >= 0) appendEntries(s, entries.slice(fresh));",
    replace: "if (entries.length > 0) appendEntries(s, fresh >= 0 ? entries.slice(fresh) : entries);",
    seedsMax: 20,
    detectedBy: ["unexpected-stop", "exception"],
  },
  {
    name: "hint-off-by-one",
    bug: "after a rejection, the leader skips an entry",
    file: `${CORE}/replication.ts`,
    find: "progress.next = Math.max(progress.match + 1, conflicts ? agreed.index : agreed.index + 1);",
    replace: "progress.next = Math.max(progress.match + 1, conflicts ? agreed.index : agreed.index + 2);",
    seedsMax: 20,
    detectedBy: ["liveness"],
  },
  {
    name: "match-from-what-was-sent",
    bug: "the leader treats the last entry that it sent as acknowledged",
    file: `${CORE}/replication.ts`,
    find: "const hasAdvanced = progress.acknowledged(index, s.nowMs);",
    replace: "const hasAdvanced = progress.acknowledged(Math.max(index, progress.next - 1), s.nowMs);",
    seedsMax: 20,
    detectedBy: ["08-committed-on-a-majority"],
  },
  {
    name: "acknowledged-before-durable",
    bug: "an accepted append is acknowledged before it is durable",
    file: `${CORE}/replication.ts`,
    find: 's.sendAfterWrite(to, { type: "appendReply", term: s.term, ok: true,',
    replace: 's.sendAfterVote(to, { type: "appendReply", term: s.term, ok: true,',
    seedsMax: 20,
    detectedBy: ["08-committed-on-a-majority"],
  },
  {
    name: "heartbeat-commits-too-much",
    bug: "the commit index of a heartbeat is not limited to the entries of the peer",
    file: `${CORE}/heartbeat.ts`,
    find: "commit: Math.min(leaderCommit, match), leaderCommit",
    replace: "commit: leaderCommit, leaderCommit",
    seedsMax: 20,
    detectedBy: ["unexpected-stop", "13-change-streams", "exception", "05-state-machine-safety"],
  },
  {
    name: "applied-before-durable",
    bug: "entries are applied before they are durable on the node",
    file: `${CORE}/core.ts`,
    find: "return s.installing ? s.applied : Math.min(s.commit, s.log.durableIndex);",
    replace: "return s.installing ? s.applied : s.commit;",
    seedsMax: 20,
    detectedBy: ["13-change-streams", "unexpected-stop", "12-order-of-positions"],
  },
  {
    name: "snapshot-without-members",
    bug: "a node ignores the membership of an installed snapshot",
    file: `${CORE}/core.ts`,
    find: "    s.configurations.reset(position.index, membership);\n",
    replace: "",
    seedsMax: 100,
    detectedBy: ["liveness"],
  },
];

const READS: readonly Mutation[] = [
  {
    name: "read-without-round",
    bug: "a leader replies to reads without confirming its leadership",
    file: `${CORE}/reads.ts`,
    find: "const confirmed = reachedByMajority(s.voters, roundOf);",
    replace: "const confirmed = s.readRound;",
    seedsMax: 1_000,
    detectedBy: ["20-age-of-answers", "10-reads-see-every-commit"],
  },
  {
    name: "read-before-first-commit",
    bug: "a new leader replies to reads before it has committed an entry of its term",
    file: `${CORE}/reads.ts`,
    find: " || s.commit < s.termStart) return;",
    replace: ") return;",
    seedsMax: 1_000,
    detectedBy: ["20-age-of-answers", "10-reads-see-every-commit"],
  },
];

/** Bugs in the Raft core. */
export const CORE_MUTATIONS: readonly Mutation[] = [
  ...ELECTIONS,
  ...REPLICATION,
  ...READS,
  ...PROGRESS_MUTATIONS,
  ...MEMBERSHIP_MUTATIONS,
  ...DAMAGED_LOG_MUTATIONS,
];
