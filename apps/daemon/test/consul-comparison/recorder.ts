import { createSocket } from "node:dgram";
import { once } from "node:events";
import { connect } from "node:net";
import { until } from "@dister/testing/internal";
import packet, { type Answer, type RecordType, type StringAnswer } from "dns-packet";

/** A request with its reply, without what differs between any two clusters. */
export interface Exchange {
  readonly request: string;
  readonly reply: Readonly<Record<string, unknown>>;
}

interface Reply {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
}

const HOST = "127.0.0.1";
const HEADERS = ["content-type", "allow", "x-consul-index", "x-consul-knownleader", "x-consul-lastcontact"];
/** Of a body, in the name of its request. */
const BODY_CHARS_MAX = 200;
const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g;
/** Ports that the system has assigned. Those of the cases have at most four digits. */
const ASSIGNED_PORT_MIN = 10_000;
const ASSIGNED_PORT = /(?<=127\.0\.0\.1:)\d{5}/g;

/** Sends requests to one agent, and records the replies. In a request, `$name` is a variable. */
export class Recorder {
  readonly exchanges: Exchange[] = [];
  readonly #ports: { readonly http: number; readonly dns: number };
  readonly #variables = new Map<string, string>();

  constructor(ports: { readonly http: number; readonly dns: number }) {
    this.#ports = ports;
  }

  set(name: string, value: unknown): void {
    this.#variables.set(`$${name}`, String(value));
  }

  /**
   * @param line - method, and path below `/v1/`.
   * @param body - anything but a string or a buffer is sent as JSON.
   */
  async send(line: string, body?: unknown): Promise<void> {
    this.#record(nameOf(line, body), await this.#fetch(line, body));
  }

  async get(...paths: string[]): Promise<void> {
    for (const path of paths) await this.send(`GET ${path}`);
  }

  /** Creates a session, and sets a variable to its id. */
  async session(name: string, fields: object = {}): Promise<void> {
    const line = "PUT session/create";
    const body = { Name: name, ...fields };
    const reply = await this.#fetch(line, body);
    if (reply.status === 200) this.set(name, JSON.parse(reply.text).ID);
    this.#record(nameOf(line, body), reply);
  }

  /** Sets `$index` to the `ModifyIndex` of a key. */
  async readIndex(key: string): Promise<void> {
    this.set("index", JSON.parse((await this.#fetch(`GET kv/${key}`)).text)[0].ModifyIndex);
  }

  /** Sends a request that is not compared. */
  async prepare(line: string, body?: unknown): Promise<void> {
    await this.#fetch(line, body);
  }

  /** Waits until a read succeeds with a body that meets a condition. */
  async until(path: string, isMet: (text: string) => boolean): Promise<void> {
    let reply: Reply | undefined;
    const matches = async () => {
      reply = await this.#fetch(`GET ${path}`);
      return reply.status === 200 && isMet(reply.text);
    };
    await until(matches, () => `${path}: ${reply?.text}`);
  }

  /**
   * Records whether a write raises the index of a blocking query. The query waits only briefly and starts after the write, so
   * that time has no effect on the result.
   */
  async blockAfter(path: string, line: string, body?: unknown): Promise<void> {
    const index = await this.#indexOf(path);
    await this.prepare(line, body);
    const { headers } = await this.#fetch(`GET ${withQuery(path, `index=${index}&wait=20ms`)}`);
    const reply = { isWoken: Number(headers.get("x-consul-index")) > index };
    this.exchanges.push({ request: `GET ${path} after ${nameOf(line, body)}`, reply });
  }

  /** Records the reply of a blocking query that only a write can end. */
  async blockUntil(path: string, line: string, body?: unknown): Promise<void> {
    const waiting = this.#fetch(`GET ${withQuery(path, `index=${await this.#indexOf(path)}&wait=10m`)}`);
    const [reply] = await Promise.all([waiting, this.prepare(line, body)]);
    this.#record(`GET ${path} until ${nameOf(line, body)}`, reply);
  }

  /** @param types - separated by spaces. */
  async ask(name: string, types: string, transport: "udp" | "tcp" = "udp"): Promise<void> {
    for (const type of types.split(" ")) {
      const request = `DNS ${type} ${name}${transport === "tcp" ? " over TCP" : ""}`;
      this.exchanges.push({ request, reply: await this.#resolve(name, type as RecordType, transport) });
    }
  }

  /** Waits until a name has this many addresses. */
  async untilResolved(name: string, count: number): Promise<void> {
    const matches = async () => (await this.#resolve(name, "A", "tcp")).answers.length === count;
    await until(matches, () => `${name} does not have ${count} addresses`);
  }

  async #indexOf(path: string): Promise<number> {
    return Number((await this.#fetch(`GET ${path}`)).headers.get("x-consul-index"));
  }

  async #fetch(line: string, body?: unknown): Promise<Reply> {
    // A number in JSON is written as "#name".
    const filled = (text: string) =>
      text.replaceAll(/\$(\w+)|"#(\w+)"/g, (all, name, number) => this.#variables.get(`$${name ?? number}`) ?? all);
    const [method, path] = filled(line).split(" ") as [string, string];
    const response = await fetch(`http://${HOST}:${this.#ports.http}/v1/${path}`, {
      method,
      ...(body !== undefined && { body: Buffer.isBuffer(body) ? new Uint8Array(body) : filled(textOf(body)) }),
    });
    return { status: response.status, headers: response.headers, text: await response.text() };
  }

  #record(request: string, { status, headers, text }: Reply): void {
    const names = new Map([...this.#variables].map(([name, value]) => [value, name]));
    const plain = text
      .replaceAll(UUID, (id) => names.get(id) ?? "(id)")
      .replaceAll(ASSIGNED_PORT, "(port)")
      .replaceAll(/(?<=modify index )\d+/g, "(index)");
    const isJson = headers.get("content-type") === "application/json" && text !== "";
    this.exchanges.push({
      request,
      reply: {
        status,
        headers: Object.fromEntries(HEADERS.map((name) => [name, headers.get(name)?.replace(/^\d+$/, "(number)")])),
        ...(isJson ? { body: JSON.parse(plain, normalized) } : { text: plain }),
      },
    });
  }

  async #resolve(name: string, type: RecordType, transport: "udp" | "tcp") {
    const query = { type: "query" as const, id: 1, flags: packet.RECURSION_DESIRED, questions: [{ name, type }] };
    const { dns } = this.#ports;
    const bytes = await (transport === "udp"
      ? overUdp(packet.encode(query), dns)
      : overTcp(packet.streamEncode(query), dns));
    const { flags = 0, answers, authorities, additionals } = packet.decode(bytes);
    return {
      status: ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"][flags & 0xf],
      isAuthoritative: (flags & packet.AUTHORITATIVE_ANSWER) !== 0,
      isTruncated: (flags & packet.TRUNCATED_RESPONSE) !== 0,
      offersRecursion: (flags & packet.RECURSION_AVAILABLE) !== 0,
      answers: viewRecords(answers),
      authorities: viewRecords(authorities),
      additionals: viewRecords(additionals),
    };
  }
}

function textOf(body: unknown): string {
  return typeof body === "string" ? body : JSON.stringify(body);
}

function nameOf(line: string, body: unknown): string {
  const text = Buffer.isBuffer(body) ? `(${body.length} bytes)` : (textOf(body) ?? "");
  return `${line.slice(0, BODY_CHARS_MAX)} ${text.slice(0, BODY_CHARS_MAX)}`.trim();
}

function withQuery(path: string, query: string): string {
  return `${path}${path.includes("?") ? "&" : "?"}${query}`;
}

/** Of indexes, only whether they are set remains, and for a key whether it has been modified. */
function normalized(name: string, value: unknown): unknown {
  if (/^(?:Service)?Port$/i.test(name) && Number(value) >= ASSIGNED_PORT_MIN) return "(port)";
  if (name === "ContentHash") return "(hash)";
  if (typeof value !== "object" || value === null || !("CreateIndex" in value && "ModifyIndex" in value)) return value;
  const isModified = "Key" in value && value.ModifyIndex !== value.CreateIndex;
  return {
    ...value,
    CreateIndex: value.CreateIndex && "(index)",
    ModifyIndex: value.ModifyIndex && (isModified ? "(later index)" : "(index)"),
  };
}

/** Sorted, because both shuffle them. `ID` pairs a record with that of the other reply. */
function viewRecords(records: readonly Answer[] = []) {
  return records.map(viewRecord).sort((a, b) => a.ID.localeCompare(b.ID));
}

function viewRecord(record: Answer) {
  if (record.type === "SOA") return { ...record, ID: "SOA", data: { ...record.data, serial: "(serial)" } };
  if (record.type !== "SRV") return { ...record, ID: `${record.type} ${(record as StringAnswer).data}` };
  const port = record.data.port >= ASSIGNED_PORT_MIN ? "(port)" : record.data.port;
  return { ...record, ID: `SRV ${port}`, data: { ...record.data, port } };
}

async function overUdp(query: Buffer, port: number): Promise<Buffer> {
  const socket = createSocket("udp4").bind(0, HOST);
  try {
    socket.send(query, port, HOST);
    return (await once(socket, "message"))[0];
  } finally {
    socket.close();
  }
}

async function overTcp(query: Buffer, port: number): Promise<Buffer> {
  const socket = connect(port, HOST);
  socket.write(query);
  let bytes = Buffer.alloc(0);
  for await (const chunk of socket) {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length >= 2 && bytes.length >= 2 + bytes.readUInt16BE()) break;
  }
  return bytes.subarray(2);
}
