import { until } from "@dister/testing/internal";

type Message = Record<string, unknown> & { id: unknown };

/** A connection that collects all messages. */
export class Connection {
  readonly messages: Message[] = [];
  readonly #socket: WebSocket;
  closed: CloseEvent | undefined;

  static async open(url: string): Promise<Connection> {
    const socket = new WebSocket(`${url.replace("http", "ws")}/api/v1/ws`);
    await new Promise((resolve, reject) => {
      socket.onopen = resolve;
      socket.onerror = reject;
    });
    return new Connection(socket);
  }

  private constructor(socket: WebSocket) {
    this.#socket = socket;
    socket.onmessage = ({ data }) => this.messages.push(JSON.parse(String(data)));
    socket.onclose = (event) => (this.closed = event);
  }

  send(message: unknown): void {
    this.#socket.send(typeof message === "string" ? message : JSON.stringify(message));
  }

  async of(id: unknown, count = 1): Promise<Message[]> {
    const found = (): Message[] => this.messages.filter((message) => message.id === id);
    await until(() => found().length >= count, `${count} messages of ${String(id)}`);
    return found();
  }

  close(): void {
    this.#socket.close();
  }
}
