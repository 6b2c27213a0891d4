import type { LogEntry, LogPosition, Membership, NodeId, RaftMessage } from "@dister/types";
import { membershipOf, type SnapshotHeader } from "@dister/types/internal";
import { member, nodeId } from "../core-cluster.ts";
import {
  accepted,
  append,
  at,
  entry,
  heartbeat,
  heartbeatReply,
  membershipEntry,
  rejected,
  vote,
  voteReply,
} from "../messages.ts";

/* The counterpart of print.ts: commands use the same text form as the output. */

/** The words of a command. */
export class Words {
  readonly #line: string;
  readonly #words: string[];

  constructor(line: string) {
    this.#line = line;
    this.#words = line
      .split(/\s+/)
      .map((word) => word.replace(/,$/, ""))
      .filter((word) => word !== "");
  }

  get isEmpty(): boolean {
    return this.#words.length === 0;
  }

  fail(what: string): never {
    throw new Error(`${what} in "${this.#line}"`);
  }

  next(): string {
    return this.#words.shift() ?? this.fail("too few words");
  }

  /** Consumes the next word if it matches. */
  take(word: string): boolean {
    if (this.#words[0] !== word) return false;
    this.#words.shift();
    return true;
  }

  expect(word: string): void {
    if (!this.take(word)) this.fail(`expected "${word}"`);
  }

  number(): number {
    const value = Number(this.next());
    return Number.isFinite(value) ? value : this.fail("expected a number");
  }

  /** Returns the number after a word, or a default if the word is missing. */
  numberAfter(word: string, otherwise: number): number {
    return this.take(word) ? this.number() : otherwise;
  }

  position(): LogPosition {
    const parts = /^(\d+):(\d+)$/.exec(this.next());
    return parts === null ? this.fail("expected a position") : at(Number(parts[1]), Number(parts[2]));
  }

  node(): NodeId {
    return idOf(this.next());
  }

  /** Reads consecutive node names. */
  names(): string[] {
    const found: string[] = [];
    while (/^[a-z]$/.test(this.#words[0] ?? "")) found.push(this.next());
    return found;
  }

  rest(): string[] {
    return this.#words.splice(0);
  }

  end(): void {
    if (!this.isEmpty) this.fail("too many words");
  }

  /** Reads consecutive entries: `3:1`, `3:1=text`, `3..9:1`, `4:2=(a,b/d)` for voters a, b and learner d. */
  entries(): LogEntry[] {
    const found: LogEntry[] = [];
    for (;;) {
      const parts = /^(\d+)(?:\.\.(\d+))?:(\d+)(?:=(.*))?$/.exec(this.#words[0] ?? "");
      if (parts === null) return found;
      this.#words.shift();
      const first = Number(parts[1]);
      const term = Number(parts[3]);
      const text = parts[4];
      const members = /^\(([a-z,]*)(?:\/([a-z,]*))?\)$/.exec(text ?? "");
      for (let index = first; index <= Number(parts[2] ?? first); index++) {
        if (members === null) found.push(text === undefined ? entry(index, term) : entry(index, term, text));
        else found.push(membershipEntry(index, term, membershipFrom(letters(members[1]), letters(members[2]))));
      }
    }
  }

  /** Reads `voters a b, learners d`. */
  membership(): Membership {
    this.expect("voters");
    const voters = this.take("none") ? [] : this.names();
    return membershipFrom(voters, this.take("learners") ? this.names() : []);
  }
}

function letters(list: string | undefined): string[] {
  return (list ?? "").split(",").filter((name) => name !== "");
}

export function numberOf(name: string): number {
  return name.charCodeAt(0) - 96;
}

export function idOf(name: string): NodeId {
  return nodeId(numberOf(name));
}

export function membershipFrom(voters: readonly string[], learners: readonly string[]): Membership {
  return membershipOf([
    ...voters.map((name) => member(numberOf(name))),
    ...learners.map((name) => member(numberOf(name), false)),
  ]);
}

/** Parses the text form of a message. */
export function parseMessage(words: Words): RaftMessage {
  const kind = words.next();
  words.expect("term");
  const term = words.number();
  switch (kind) {
    case "vote":
    case "prevote": {
      words.expect("last");
      const last = words.position();
      return vote(term, last, { pre: kind === "prevote", transfer: words.take("transfer") });
    }
    case "voteReply":
    case "prevoteReply": {
      const asked = words.numberAfter("asked", term);
      const granted = words.take("granted");
      if (!granted) words.expect("rejected");
      return voteReply(asked, { pre: kind === "prevoteReply", granted, term });
    }
    case "append": {
      words.expect("prev");
      const prev = words.position();
      words.expect("entries");
      const entries = words.take("nothing") ? [] : words.entries();
      return append(term, prev, entries, words.numberAfter("commit", 0));
    }
    case "appendReply": {
      if (words.take("ok")) return accepted(term, words.number());
      words.expect("rejected");
      const index = words.number();
      words.expect("hint");
      return rejected(term, index, words.position());
    }
    case "heartbeat": {
      const commit = words.numberAfter("commit", 0);
      return heartbeat(term, commit, words.numberAfter("round", 0));
    }
    case "heartbeatReply":
      return heartbeatReply(term, words.numberAfter("round", 0));
    default:
      return parseSmall(kind, term, words);
  }
}

function parseSmall(kind: string, term: number, words: Words): RaftMessage {
  switch (kind) {
    case "readIndex":
    case "readIndexReply": {
      words.expect("id");
      const id = words.number();
      if (kind === "readIndex") return { type: kind, term, id };
      words.expect("index");
      return { type: kind, term, id, index: words.number() };
    }
    case "damagedReply": {
      words.expect("matched");
      const matched = words.number();
      words.expect("hint");
      return { type: kind, term, matched, hint: words.position() };
    }
    case "timeoutNow":
    case "stand":
      return { type: kind, term };
    case "compare":
      words.expect("round");
      return { type: kind, term, round: words.number() };
    case "compareReply": {
      words.expect("round");
      const round = words.number();
      words.expect("last");
      const last = words.position();
      words.expect("score");
      const [scoreCount, score] = words.next().split("/").map(Number);
      const leaderAlive = words.take("leader");
      words.expect(leaderAlive ? "alive" : "no");
      if (!leaderAlive) words.expect("leader");
      return { type: kind, term, round, last, scoreCount: scoreCount!, score: score!, leaderAlive };
    }
    default:
      return words.fail(`unknown message "${kind}"`);
  }
}

/** Parses the header of a snapshot: `term 3 at 5:2 voters a b`. */
export function parseHeader(words: Words): SnapshotHeader {
  words.expect("term");
  const term = words.number();
  words.expect("at");
  const position = words.position();
  return { term, position, membership: words.membership() };
}
