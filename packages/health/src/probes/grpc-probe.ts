import type { ClientHttp2Session, ClientHttp2Stream, IncomingHttpHeaders } from "node:http2";
import { isIPv6, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { accepts, checkNoSurplus } from "@dister/types/internal/arguments";
import { openConnection } from "./connection.ts";
import { HOST_CHECKS, type HostOptions, usesTls } from "./driver-socket.ts";
import { grpcHealthRequest, readGrpcHealthReply } from "./grpc-health.ts";
import { ANY_TEXT, type Finish, failureOf, type ProbeResult, reasonOf, runProbe } from "./probe.ts";

/** The target of {@link grpcProbe}. Without `tls`, the probe uses HTTP/2 in plain text. */
export interface GrpcProbeOptions extends HostOptions {
  /** Name of the service; omitted or empty for the entire server. */
  readonly service?: string | undefined;
}

/** Limit of a reply; a valid one has 7 bytes. */
const REPLY_BYTES_MAX = 1_024;

const checkOptions = accepts.fields<GrpcProbeOptions>({ service: accepts.optional(ANY_TEXT), ...HOST_CHECKS });

/** Calls the standard health service, `grpc.health.v1.Health/Check`: ok if the status is SERVING. */
export async function grpcProbe(options: GrpcProbeOptions, ...surplus: undefined[]): Promise<ProbeResult> {
  checkNoSurplus(surplus);
  checkOptions("options", options);
  return runProbe(options, (finish) => {
    let session: ClientHttp2Session | undefined;
    const onOpen = (socket: Socket): void => {
      session = checkHealth(socket, options, finish);
    };
    const close = openConnection(options, finish, { onOpen, alpn: "h2" });
    return () => {
      session?.destroy();
      close();
    };
  });
}

function checkHealth(socket: Socket, options: GrpcProbeOptions, finish: Finish): ClientHttp2Session {
  const { host, port, timeoutMs, service = "" } = options;
  const fail = (error: unknown): void => finish(failureOf(error, { hasConnected: true }), reasonOf(error));
  const scheme = usesTls(options) ? "https" : "http";
  // The module is loaded only now, because few processes need it.
  const { connect } = process.getBuiltinModule("node:http2");
  const session = connect(`${scheme}://${isIPv6(host) ? `[${host}]` : host}:${port}`, {
    createConnection: () => throughLimit(socket).on("error", fail),
    settings: { enablePush: false },
  });
  session.on("error", fail);
  // Pushed streams are refused, but without a listener their errors would end the process.
  session.on("stream", (pushed) => {
    pushed.on("error", () => {});
    finish("broken", "invalid reply");
  });
  session.on("close", () => finish("broken", "closed without a reply"));
  const stream = session.request({
    ":method": "POST",
    ":path": "/grpc.health.v1.Health/Check",
    "content-type": "application/grpc",
    te: "trailers",
    "user-agent": "dister-health",
    // gRPC allows at most eight digits.
    "grpc-timeout": `${Math.min(Math.ceil(timeoutMs), 99_999_999)}m`,
  });
  stream.on("error", fail);
  readReply(stream, finish);
  stream.end(grpcHealthRequest(service));
  return session;
}

/**
 * Wraps a socket in a plain stream. Otherwise HTTP/2 would read the socket natively and bypass the limit on received bytes, and a
 * target could send informational headers forever.
 */
function throughLimit(socket: Socket): Duplex {
  const stream = new Duplex({
    read: () => {
      socket.resume();
    },
    write: (chunk: Uint8Array, _encoding, done) => {
      socket.write(chunk, done);
    },
    destroy: (error, done) => {
      socket.destroy();
      done(error);
    },
  });
  socket.on("data", (chunk: Buffer) => {
    if (!stream.push(chunk)) socket.pause();
  });
  socket.on("end", () => stream.push(null));
  socket.on("close", () => stream.destroy());
  return stream;
}

function readReply(stream: ClientHttp2Stream, finish: Finish): void {
  const chunks: Buffer[] = [];
  let bytes = 0;
  let status: unknown;
  const readHeaders = (headers: IncomingHttpHeaders): void => {
    const http = Number(headers[":status"] ?? 200);
    if (http !== 200) finish("rejected", `status ${http}`);
    status = headers["grpc-status"] ?? status;
  };
  stream.on("response", readHeaders);
  stream.on("trailers", readHeaders);
  stream.on("data", (chunk: Buffer) => {
    bytes += chunk.length;
    chunks.push(chunk);
    if (bytes > REPLY_BYTES_MAX) finish("broken", "invalid reply");
  });
  stream.on("close", () => {
    if (status === undefined) return finish("broken", "closed without a reply");
    // A target can send any text here; the valid codes are 0 to 16.
    if (typeof status !== "string" || !/^(?:\d|1[0-6])$/.test(status)) {
      return finish("broken", "invalid reply");
    }
    if (status !== "0") return finish("rejected", `grpc status ${status}`);
    const serving = readGrpcHealthReply(Buffer.concat(chunks));
    if (serving === undefined) return finish("broken", "invalid reply");
    finish(serving === "SERVING" ? "passed" : "rejected", serving);
  });
}
