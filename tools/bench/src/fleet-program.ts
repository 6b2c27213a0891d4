import { setTimeout as delay } from "node:timers/promises";
import { SOCKET_PROTOCOL, type WatchBatch, type WatchEvent } from "@dister/types/internal";

export interface InstanceName {
  readonly name: string;
  readonly id: string;
}

interface ProgramOptions {
  /** In the order in which they are tried. */
  readonly ports: readonly number[];
  readonly ttlMs: number;
  readonly instances: readonly InstanceName[];
  readonly followed: readonly string[];
  readonly onEvent: (event: WatchEvent) => void;
}

interface Message extends Partial<WatchBatch> {
  readonly id: number;
  readonly status?: number;
  readonly detail?: string;
  readonly data?: unknown;
}

/** As in the client library. */
const RENEWALS = 3;
const RETRY_MS = 100;

/**
 * A program of the fleet: one WebSocket, a lease for its instances, and pushed watches of services, which the client library
 * does not use. It continues at the next node when its connection ends.
 */
export class FleetProgram {
  readonly instances: readonly InstanceName[];
  readonly #options: ProgramOptions;
  /** Where each watch continues. Its position is the id of its call. */
  readonly #cursors: Pick<WatchBatch, "logId" | "cluster">[];
  readonly #calls = new Map<number, { readonly text: string; readonly resolve: (reply: Message) => void }>();
  #lastId: number;
  #socket: WebSocket;
  #connectCount = 0;
  #lease = 0;
  #renewal: NodeJS.Timeout | undefined;
  #isRenewing = true;
  #isClosed = false;

  constructor(options: ProgramOptions) {
    this.instances = options.instances;
    this.#options = options;
    this.#cursors = options.followed.map(() => ({}));
    this.#lastId = options.followed.length;
    this.#socket = this.#connect();
  }

  /** @param phase - 0 to 1: the part of an interval after which the first renewal is sent. */
  async start(phase: number): Promise<void> {
    const { id } = (await this.#call("lease.create", { ttlMs: this.#options.ttlMs })) as { id: number };
    this.#lease = id;
    this.#renewAfter(phase);
    await this.register(this.instances);
  }

  async register(instances: readonly InstanceName[]): Promise<void> {
    const own = { host: "127.0.0.1", port: 80, checks: [], lease: this.#lease };
    await this.#call(
      "service.setMany",
      instances.map(({ name, id }) => ({ name, instances: [{ ...own, id }] })),
    );
  }

  async remove(instance: InstanceName): Promise<void> {
    await this.#call("instance.deleteMany", [instance]);
  }

  /** Renews the lease for the last time. */
  async abandonLease(): Promise<void> {
    this.#isRenewing = false;
    clearTimeout(this.#renewal);
    await this.#call("lease.renewMany", [this.#lease]);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#renewal);
    this.#socket.close();
  }

  #renewAfter(intervals: number): void {
    if (!this.#isRenewing || this.#isClosed) return;
    // The subscribers of its instances report a lost lease.
    const renew = (): Promise<unknown> =>
      this.#call("lease.renewMany", [this.#lease]).then(
        () => this.#renewAfter(1),
        () => undefined,
      );
    this.#renewal = setTimeout(() => void renew(), (intervals * this.#options.ttlMs) / RENEWALS);
  }

  /** Repeats the call until a node has executed or refused it. */
  async #call(op: string, body: unknown): Promise<unknown> {
    for (;;) {
      const id = this.#lastId++;
      const text = JSON.stringify({ id, op, body });
      const { status, detail, data } = await new Promise<Message>((resolve) => {
        this.#calls.set(id, { text, resolve });
        this.#send(text);
      });
      if (status === 200) return data;
      if (status! < 500) throw new Error(`${op}: ${detail}`);
      await delay(RETRY_MS);
    }
  }

  #connect(): WebSocket {
    const { ports } = this.#options;
    const socket = new WebSocket(
      `ws://127.0.0.1:${ports[this.#connectCount++ % ports.length]}/api/v1/ws`,
      SOCKET_PROTOCOL,
    );
    socket.onopen = () => {
      const calls = [...this.#calls.values()].map(({ text }) => text);
      socket.send([...calls, ...this.#cursors.map((_, id) => this.#watchText(id))].join("\n"));
    };
    socket.onmessage = ({ data }) => {
      for (const line of String(data).split("\n")) this.#receive(JSON.parse(line) as Message);
    };
    socket.onclose = () => {
      setTimeout(() => this.#reconnect(), Math.random() * RETRY_MS);
    };
    return socket;
  }

  #reconnect(): void {
    if (!this.#isClosed) this.#socket = this.#connect();
  }

  #receive(message: Message): void {
    const { id, events, logId, cluster } = message;
    if (id >= this.#cursors.length) {
      this.#calls.get(id)?.resolve(message);
      this.#calls.delete(id);
    } else if (events === undefined) {
      const socket = this.#socket;
      setTimeout(() => socket === this.#socket && this.#send(this.#watchText(id)), RETRY_MS);
    } else {
      if (logId !== undefined && cluster !== undefined) this.#cursors[id] = { logId, cluster };
      for (const event of events) this.#options.onEvent(event);
    }
  }

  #watchText(id: number): string {
    const { logId: from, cluster } = this.#cursors[id]!;
    const query = { service: this.#options.followed[id], from, cluster };
    return JSON.stringify({ id, op: "watch.follow", query });
  }

  /** A new connection starts with all open calls. */
  #send(text: string): void {
    if (this.#socket.readyState === WebSocket.OPEN) this.#socket.send(text);
  }
}
