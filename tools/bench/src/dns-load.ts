import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";

const OPEN_QUESTIONS = 16;
/** A node sends one address at most `dnsBytesPerSecondMax`, and then empty replies. So the questions come from many addresses. */
const ADDRESS_COUNT = 250;
const TYPES = { A: 1, SRV: 33 };
/** The position in the header of the number of answers. */
const ANSWER_COUNT_AT = 6;

export interface DnsQuestion {
  readonly name: string;
  readonly type: keyof typeof TYPES;
}

/**
 * Asks a server on 127.0.0.1 over UDP, with 16 open questions, and returns the replies for each second.
 * @throws Error if a reply has no answer, or a question gets no reply.
 */
export async function askDns(port: number, question: DnsQuestion, seconds: number): Promise<number> {
  const query = queryOf(question);
  const sockets = await Promise.all(Array.from({ length: ADDRESS_COUNT }, (_, at) => open(`127.0.2.${at + 1}`, port)));
  const ended = Promise.withResolvers<void>();
  const startMs = performance.now();
  let sentCount = 0;
  let replyCount = 0;
  const ask = (): void => sockets[sentCount++ % sockets.length]!.send(query);
  const receive = (reply: Buffer): void => {
    replyCount++;
    if (reply.readUInt16BE(ANSWER_COUNT_AT) === 0) ended.reject(new Error(`${question.name} got no answer.`));
    else if (performance.now() - startMs < 1_000 * seconds) ask();
    else if (replyCount === sentCount) ended.resolve();
  };
  try {
    for (const socket of sockets) socket.on("message", receive).on("error", ended.reject);
    while (sentCount < OPEN_QUESTIONS) ask();
    const isLost = await Promise.race([ended.promise, delay(1_000 * (seconds + 5), true, { ref: false })]);
    if (isLost) throw new Error(`${sentCount - replyCount} questions for ${question.name} got no reply.`);
    return (1_000 * replyCount) / (performance.now() - startMs);
  } finally {
    for (const socket of sockets) socket.close();
  }
}

async function open(address: string, port: number): Promise<Socket> {
  const socket = createSocket("udp4");
  await once(socket.bind(0, address), "listening");
  socket.connect(port, "127.0.0.1");
  await once(socket, "connect");
  return socket;
}

/** Encodes a query with one question of the class IN (RFC 1035 §4.1). */
function queryOf({ name, type }: DnsQuestion): Buffer {
  const header = [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0];
  const labels = name.split(".").flatMap((label) => [label.length, ...Buffer.from(label)]);
  return Buffer.from([...header, ...labels, 0, 0, TYPES[type], 0, 1]);
}
