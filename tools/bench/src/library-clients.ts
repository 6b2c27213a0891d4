import { type ConnectedClient, connect } from "@dister/client";
import type { BenchClient } from "./client.ts";

const LOCAL = { consistency: "local" } as const;

/** Calls dister through `connect` of `@dister/client`. As for etcd, all calls to a node share one connection. */
export class LibraryClients {
  readonly #clients = new Map<number, ConnectedClient>();

  async connect(port: number): Promise<BenchClient> {
    // A retry would hide an error.
    const client = this.#clients.get(port) ?? connect({ urls: `http://127.0.0.1:${port}`, token: "", retries: 0 });
    this.#clients.set(port, client);
    return {
      put: (key, value) => client.kv.set(key, value),
      async get(key, isLocal) {
        const value = await client.kv.get(key, isLocal ? LOCAL : undefined);
        if (value === undefined) throw new Error(`missing key ${key}`);
      },
      close: () => undefined,
    };
  }

  close(): void {
    for (const client of this.#clients.values()) client.close();
  }
}
