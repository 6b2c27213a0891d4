import type { Socket } from "node:net";
import { type BenchClient, HOST, open } from "./client.ts";

const FRAME = { data: 0, headers: 1, settings: 4, ping: 6, windowUpdate: 8 } as const;
const END_STREAM = 1;
const END_HEADERS = 4;
const ACK = 1;
const HEAD_BYTES = 9;
/** Received bytes after which the server may send as many again. */
const WINDOW_BYTES = 16 * 1024;

interface EtcdCall {
  hasReply: boolean;
  resolve(): void;
  reject(error: Error): void;
}

/** Calls etcd by gRPC: as much of HTTP/2 (RFC 9113) as small calls without errors need. */
export class EtcdClient implements BenchClient {
  readonly #socket: Socket;
  readonly #calls = new Map<number, EtcdCall>();
  #received: Buffer = Buffer.alloc(0);
  #nextStream = 1;
  #unacknowledged = 0;

  /**
   * Returns a function whose clients share one connection to each node, as those of gRPC do. With a connection each, etcd would
   * be a third slower.
   */
  static pool(): (port: number) => Promise<BenchClient> {
    const clients = new Map<number, Promise<EtcdClient>>();
    return async (port) => {
      const client =
        clients.get(port) ??
        open(port).then((socket) => new EtcdClient(socket.on("close", () => clients.delete(port))));
      clients.set(port, client);
      client.catch(() => clients.delete(port));
      return client;
    };
  }

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.write(Buffer.concat([Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), frame(FRAME.settings, 0, 0)]));
    socket.on("data", (bytes: Buffer) => this.#take(bytes));
    socket.on("close", () => {
      for (const call of this.#calls.values()) call.reject(new Error("connection closed"));
    });
  }

  put(key: string, value: string): Promise<void> {
    return this.#call(PUT, [field(1, key), field(2, value)]);
  }

  get(key: string, isLocal: boolean): Promise<void> {
    // Field 7 is `serializable`.
    return this.#call(RANGE, isLocal ? [field(1, key), Buffer.of(0x38, 1)] : [field(1, key)]);
  }

  close(): void {
    // The connection ends with its node.
  }

  #call(headers: Buffer, fields: readonly Buffer[]): Promise<void> {
    const stream = this.#nextStream;
    this.#nextStream += 2;
    const message = Buffer.concat(fields);
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(message.length, 1);
    this.#socket.cork();
    process.nextTick(() => this.#socket.uncork());
    this.#socket.write(
      Buffer.concat([
        frame(FRAME.headers, END_HEADERS, stream, headers),
        frame(FRAME.data, END_STREAM, stream, Buffer.concat([prefix, message])),
      ]),
    );
    return new Promise((resolve, reject) => this.#calls.set(stream, { hasReply: false, resolve, reject }));
  }

  #take(bytes: Buffer): void {
    this.#received = this.#received.length === 0 ? bytes : Buffer.concat([this.#received, bytes]);
    let at = 0;
    while (this.#received.length - at >= HEAD_BYTES) {
      const length = this.#received.readUIntBE(at, 3);
      if (this.#received.length - at < HEAD_BYTES + length) break;
      const type = this.#received[at + 3]!;
      const flags = this.#received[at + 4]!;
      const stream = this.#received.readUInt32BE(at + 5);
      this.#frame({ type, flags, stream, body: this.#received.subarray(at + HEAD_BYTES, at + HEAD_BYTES + length) });
      at += HEAD_BYTES + length;
    }
    this.#received = this.#received.subarray(at);
  }

  #frame({ type, flags, stream, body }: { type: number; flags: number; stream: number; body: Buffer }): void {
    if (type === FRAME.settings && flags !== ACK) this.#socket.write(frame(FRAME.settings, ACK, 0));
    if (type === FRAME.ping && flags !== ACK) this.#socket.write(frame(FRAME.ping, ACK, 0, body));
    if (type === FRAME.data) this.#widenWindow(body.length);
    const call = this.#calls.get(stream);
    if (call === undefined) return;
    if (type === FRAME.data) call.hasReply = true;
    if ((type !== FRAME.data && type !== FRAME.headers) || (flags & END_STREAM) === 0) return;
    this.#calls.delete(stream);
    // An error has no message, only a status in the headers.
    if (call.hasReply) call.resolve();
    else call.reject(new Error("etcd rejected a call"));
  }

  #widenWindow(bytes: number): void {
    this.#unacknowledged += bytes;
    if (this.#unacknowledged < WINDOW_BYTES) return;
    const increment = Buffer.alloc(4);
    increment.writeUInt32BE(this.#unacknowledged);
    this.#unacknowledged = 0;
    this.#socket.write(frame(FRAME.windowUpdate, 0, 0, increment));
  }
}

const PUT = headersOf("/etcdserverpb.KV/Put");
const RANGE = headersOf("/etcdserverpb.KV/Range");

/** Header block (RFC 7541) without entries for the dynamic table. */
function headersOf(path: string): Buffer {
  const text = (value: string): Buffer => Buffer.concat([Buffer.of(value.length), Buffer.from(value)]);
  return Buffer.concat([
    Buffer.of(0x83, 0x86, 0x04), // POST, http, and the name `:path`
    text(path),
    Buffer.of(0x01), // `:authority`
    text(HOST),
    Buffer.of(0x0f, 0x10), // `content-type`
    text("application/grpc"),
    Buffer.of(0x00),
    text("te"),
    text("trailers"),
  ]);
}

/** A text field of a protobuf message, up to 16,383 bytes. */
function field(number: number, value: string): Buffer {
  const { length } = value;
  const head = length < 128 ? [length] : [(length & 127) | 128, length >> 7];
  return Buffer.concat([Buffer.of((number << 3) | 2, ...head), Buffer.from(value, "latin1")]);
}

function frame(type: number, flags: number, stream: number, body: Buffer = Buffer.alloc(0)): Buffer {
  const head = Buffer.alloc(HEAD_BYTES);
  head.writeUIntBE(body.length, 0, 3);
  head[3] = type;
  head[4] = flags;
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, body]);
}
