import { once } from "node:events";
import { Agent } from "node:http";
import { connect } from "@dister/client";
import Consul from "consul";
import { Etcd3, EtcdLockFailedError } from "etcd3";

/** The client that users of a system install, connected to one node. Gets are linearizable. */
export interface Library {
  put(key: string, value: string): Promise<unknown>;
  get(key: string): Promise<unknown>;
  /** Reads the key, and writes it unless it has changed since. Rejects if it has. */
  compareAndSet(key: string, value: string): Promise<unknown>;
  /** Waits for a lock, and releases it. */
  lock(name: string): Promise<unknown>;
  /** Resolves when an existing key is watched, with the function that ends the watch. */
  watch(key: string, onPut: () => void): Promise<() => unknown>;
  close(): unknown;
}

const HOST = "127.0.0.1";

/** @param connectTo - the function `connect` of another version of the client. */
export function disterLibrary(port: number, transport: "websocket" | "http", connectTo = connect): Library {
  const client = connectTo({ urls: `http://${HOST}:${port}`, token: "", transport, onError: () => undefined });
  return {
    put: (key, value) => client.kv.set(key, value),
    get: (key) => client.kv.get(key),
    async compareAndSet(key, value) {
      const record = await client.kv.record(key);
      await client.kv.set(key, value, record ? { ifModifyIndex: record.modifyIndex } : { ifAbsent: true });
    },
    lock: async (name) => (await client.lock(name)).release(),
    async watch(key, onPut) {
      const ending = new AbortController();
      const events = client.watch({ key }, { signal: ending.signal });
      await events.next();
      const follow = async (): Promise<void> => {
        for await (const { type } of events) if (type === "put") onPut();
      };
      const following = follow().catch((error: unknown) => ending.signal.aborted || Promise.reject(error));
      return () => {
        ending.abort();
        return following;
      };
    },
    close: () => client.close(),
  };
}

export function etcdLibrary(port: number): Library {
  // By default, all clients of a process share a connection to the same address.
  const grpcOptions = { "grpc.use_local_subchannel_pool": 1, "grpc.enable_http_proxy": 0 };
  const client = new Etcd3({ hosts: `http://${HOST}:${port}`, grpcOptions });
  return {
    put: (key, value) => client.put(key).value(value).exec(),
    get: (key) => client.get(key).string(),
    async compareAndSet(key, value) {
      const { kvs } = await client.get(key).exec();
      const comparison = client.if(key, "Mod", "==", kvs[0]?.mod_revision ?? 0);
      assertSet((await comparison.then(client.put(key).value(value)).commit()).succeeded);
    },
    // Its lock cannot wait.
    async lock(name) {
      for (;;) {
        try {
          return await (await client.lock(name).acquire()).release();
        } catch (error) {
          if (!(error instanceof EtcdLockFailedError)) throw error;
        }
      }
    },
    async watch(key, onPut) {
      const watcher = await client.watch().key(key).create();
      watcher.on("put", onPut);
      return () => watcher.cancel();
    },
    close: () => client.close(),
  };
}

export function consulLibrary(port: number): Library {
  const client = new Consul({ host: HOST, port, agent: new Agent({ keepAlive: true }) });
  const get = (key: string) => {
    // Its types lack the option.
    const options = { key, consistent: true };
    return client.kv.get(options);
  };
  return {
    put: (key, value) => client.kv.set(key, value),
    get,
    async compareAndSet(key, value) {
      assertSet(await client.kv.set({ key, value, cas: (await get(key))?.ModifyIndex ?? 0 }));
    },
    // It has no lock that waits.
    async lock(key) {
      const { ID: session } = await client.session.create({ ttl: "15s", lockdelay: "0s", checks: [] });
      while (!(await client.kv.set({ key, value: "", acquire: session })));
      await client.kv.set({ key, value: "", release: session });
      await client.session.destroy(session);
    },
    async watch(key, onPut) {
      const watch = client.watch({ method: Reflect.get(client.kv, "get"), options: { key } });
      await once(watch, "change");
      watch.on("change", onPut);
      return () => watch.end();
    },
    close: () => client.destroy(),
  };
}

function assertSet(isSet: boolean): void {
  if (!isSet) throw new Error("a key has changed between its read and its write");
}
