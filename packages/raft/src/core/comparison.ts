import type { LogPosition, NodeId } from "@dister/types";
import { type CompareReply, LOG_START } from "@dister/types/internal";
import type { PeerScore } from "./comparison-result.ts";
import { campaign } from "./election.ts";
import { becomeFollower, canCampaign, isBackingOff, isLeaderAlive, resetElectionDeadline } from "./role.ts";
import type { ChangeReason, CoreState } from "./state.ts";

/*
 * In a comparison round, a node asks every other voter for its log position and its score (how many peers it reaches, and how
 * fast). The round only selects which node campaigns first, which makes split votes rare. The election itself does not depend on
 * the round (scenario E15).
 */

/** The delay of an early measurement, as a share of `measureMs`. By default, that is half a second, which outlasts an election. */
const SOON_SHARE = 1 / 30;

/**
 * Handles a suspected failure of the leader. Normally, this node first polls the other voters to find the best candidate. It
 * campaigns at once if it is the only voter, or if an earlier attempt has produced no leader.
 */
export function campaignOnSilence(s: CoreState): void {
  const silence = s.term === 0 ? "no leader" : "silence of the leader";
  const reason: ChangeReason = s.leaderConnectionLost ? "connection to the leader closed" : silence;
  // If the only voter is already campaigning, it is just waiting for its own disk write.
  const isCampaigning = s.otherVoters.length === 0 && s.role !== "follower";
  if (!canCampaign(s)) return onLeaderConnectionLost(s, reason);
  if (isCampaigning) return resetElectionDeadline(s);
  if (s.otherVoters.length === 0) return campaign(s, "only voter");
  if (s.compareFailed || s.role !== "follower") {
    // The selected candidate did not win, or this node lost an election: campaign without another comparison.
    s.compareFailed = false;
    s.role = "follower";
    return campaign(s, reason);
  }
  s.reason = reason;
  startRound(s, true);
}

/**
 * Makes a node that cannot campaign forget its leader and wait for a new one. While the node receives a snapshot, it keeps its
 * leader.
 */
function onLeaderConnectionLost(s: CoreState, reason: ChangeReason): void {
  if (s.role === "follower" && s.leader !== null && !s.installing) becomeFollower(s, s.term, null, reason);
  else resetElectionDeadline(s);
}

/** Starts the periodic comparison round that measures this node's score: how many voters reply, and how fast. */
export function measureScore(s: CoreState): void {
  s.measureDeadlineMs = s.nowMs + s.options.measureMs * (0.5 + s.rng.next());
  if (s.comparison === null && s.otherVoters.length > 0) startRound(s, false);
}

/** Brings the next measurement forward after a connection has opened or closed, because the score is then outdated. */
export function measureSoon(s: CoreState): void {
  s.measureDeadlineMs = Math.min(s.measureDeadlineMs, s.nowMs + s.options.measureMs * SOON_SHARE);
}

function startRound(s: CoreState, decides: boolean): void {
  const round = ++s.comparisonRound;
  const deadlineMs = s.nowMs + s.options.compareMs;
  s.comparison = { round, startedMs: s.nowMs, deadlineMs, decides, answers: new Map(), responseUs: new Map() };
  if (decides) resetElectionDeadline(s);
  for (const voter of s.otherVoters) s.send(voter, { type: "compare", term: s.term, round });
}

export function onCompare(s: CoreState, from: NodeId, round: number): void {
  s.send(from, {
    type: "compareReply",
    term: s.term,
    round,
    // A node that refuses to campaign reports an empty log, so that it is not selected as the candidate.
    last: s.repair === null && !isBackingOff(s) ? s.log.last : LOG_START,
    scoreCount: s.scoreCount,
    score: s.score,
    leaderAlive: isLeaderAlive(s) && s.leader !== null,
  });
}

export function onCompareReply(s: CoreState, from: NodeId, reply: CompareReply): void {
  const comparison = s.comparison;
  if (comparison === null || reply.round !== comparison.round || comparison.answers.has(from)) return;
  const { scoreCount, score, leaderAlive } = reply;
  comparison.answers.set(from, { ...reply.last, scoreCount, score, leaderAlive });
  comparison.responseUs.set(from, Math.round((s.nowMs - comparison.startedMs) * 1000));
  // Do not wait for an old leader whose connection is closed.
  const awaited = s.otherVoters.filter((voter) => !(s.leaderConnectionLost && voter === s.leader));
  if (awaited.every((voter) => comparison.answers.has(voter))) endRound(s);
}

/**
 * Ends a poll of the other voters, when all have replied or the poll has timed out. If the poll was to select a candidate and no
 * voter still hears from the leader, the best candidate is asked to campaign.
 */
export function endRound(s: CoreState): void {
  const { round, answers, responseUs, decides } = s.comparison!;
  s.comparison = null;
  const peers = s.otherVoters.map((id) => scoreOf(id, answers.get(id), responseUs.get(id)));
  s.lastComparison = { round, endedMs: s.nowMs, decides, peers };
  s.scoreCount = responseUs.size;
  s.score = [...responseUs.values()].reduce((sum, us) => sum + us, 0);
  if (!decides || !canCampaign(s)) return;
  if ([...answers.values()].some((answer) => answer.leaderAlive)) {
    // Another voter still has contact with the leader. After a closed connection that voter may detect the failure
    // soon, so the next check follows quickly; otherwise it follows after a complete election timeout.
    if (s.leaderConnectionLost) s.electionDeadlineMs = s.nowMs + s.options.compareMs * (0.5 + s.rng.next());
    return;
  }
  const best = bestOf(s, answers);
  if (best === s.id) return campaign(s, s.reason);
  s.compareFailed = true;
  s.send(best, { type: "stand", term: s.term });
}

function scoreOf(id: NodeId, answer: Score | undefined, responseUs: number | undefined): PeerScore {
  if (answer === undefined) return { id, responseUs: null, last: null, scoreCount: null, score: null };
  const { index, term, scoreCount, score } = answer;
  return { id, responseUs: responseUs ?? null, last: { index, term }, scoreCount, score };
}

interface Score extends LogPosition {
  readonly scoreCount: number;
  readonly score: number;
}

/**
 * Selects the voter with the most up-to-date log, then the most reachable peers, the lowest mean response time, and the
 * lowest id. This node has just measured its own score, but the others have measured theirs while the leader still answered.
 * So if a voter is silent now, no score may count all voters.
 */
function bestOf(s: CoreState, answers: ReadonlyMap<NodeId, Score>): NodeId {
  const countMax = answers.size < s.otherVoters.length ? s.otherVoters.length - 1 : Number.POSITIVE_INFINITY;
  const reached = ({ scoreCount }: Score): number => Math.min(scoreCount, countMax);
  const meanUs = ({ score, scoreCount }: Score): number => score / Math.max(scoreCount, 1);
  let best = s.id;
  let bestScore: Score = { ...s.log.last, scoreCount: s.scoreCount, score: s.score };
  for (const [id, answer] of answers) {
    const order =
      answer.term - bestScore.term ||
      answer.index - bestScore.index ||
      reached(answer) - reached(bestScore) ||
      meanUs(bestScore) - meanUs(answer) ||
      (id < best ? 1 : -1);
    if (order > 0) {
      best = id;
      bestScore = answer;
    }
  }
  return best;
}
