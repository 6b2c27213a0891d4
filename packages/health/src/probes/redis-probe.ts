import type { Socket } from "node:net";
import { accepts, checkNoSurplus } from "@dister/types/internal/arguments";
import { openConnection } from "./connection.ts";
import { HOST_CHECKS, type HostOptions } from "./driver-socket.ts";
import { ANY_TEXT, type Finish, type ProbeResult, runProbe } from "./probe.ts";

/** The target of {@link redisProbe}. With neither `user` nor `pass`, the probe sends no `AUTH`. */
export interface RedisProbeOptions extends HostOptions {
  /** The user to log in as. Without `pass`, the probe sends an empty password, which Redis accepts for a user with `nopass`. */
  readonly user?: string | undefined;
  /** Without `user`, the password of the default user. Without `tls`, it is sent in plain text. */
  readonly pass?: string | undefined;
}

/** Limit of a reply, which is one line; valid ones are far shorter. */
const LINE_BYTES_MAX = 1_024;

/** The first words of known Redis errors. Only these appear in the output; other text from a target is not passed on. */
const KNOWN_ERRORS = new Set(
  "BUSY CLUSTERDOWN DENIED ERR LOADING MASTERDOWN MISCONF NOAUTH NOPERM READONLY WRONGPASS".split(" "),
);

const checkOptions = accepts.fields<RedisProbeOptions>({
  user: accepts.optional(ANY_TEXT),
  pass: accepts.optional(ANY_TEXT),
  ...HOST_CHECKS,
});

/** Logs in if there is a user or a password, and sends PING: ok if the reply is PONG. */
export async function redisProbe(options: RedisProbeOptions, ...surplus: undefined[]): Promise<ProbeResult> {
  checkNoSurplus(surplus);
  checkOptions("options", options);
  return runProbe(options, (finish) => {
    const { user, pass } = options;
    const credentials = user === undefined ? [pass ?? []].flat() : [user, pass ?? ""];
    const login = credentials.length === 0 ? [] : [command("AUTH", ...credentials)];
    const expected = [...login.map(() => "+OK"), "+PONG"];
    const onOpen = (stream: Socket): void => {
      readReplies(stream, expected, finish);
      stream.write([...login, command("PING")].join(""));
    };
    return openConnection(options, finish, { onOpen });
  });
}

/** Encodes a command in RESP: a list of strings with their lengths in bytes, so that a string cannot be misread as two. */
function command(...words: string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join("")}`;
}

function readReplies(socket: Socket, expected: string[], finish: Finish): void {
  let text = "";
  socket.on("data", (chunk: Buffer) => {
    text += chunk.toString("latin1");
    for (let end = text.indexOf("\r\n"); end >= 0; end = text.indexOf("\r\n")) {
      const line = text.slice(0, end);
      text = text.slice(end + 2);
      if (line !== expected.shift()) return finish(line.startsWith("-") ? "rejected" : "broken", failureReason(line));
      if (expected.length === 0) return finish("passed", "PONG");
    }
    if (text.length > LINE_BYTES_MAX) finish("broken", "invalid reply");
  });
}

function failureReason(line: string): string {
  if (!line.startsWith("-")) return "invalid reply";
  const word = line.slice(1).split(" ", 1)[0]!;
  return KNOWN_ERRORS.has(word) ? `error ${word}` : "error reply";
}
