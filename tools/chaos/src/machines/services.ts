/** The ways in which an instance can be registered. */
const KINDS = ["library", "run", "consul-http", "consul-ttl", "file"] as const;

/** Each kind has a service on the first agent, and a service on the first two agents. */
export const SERVICES = KINDS.flatMap((kind, at) =>
  [1, 2].map((count) => ({ kind, count, name: `${kind}-${count}`, port: 9_000 + 10 * at + count })),
);

export const CONSUL_PORT = 8_500;
export const DNS_PORT = 8_600;

/** A registration in the format of Consul, without an address. */
export function consulDefinition({ kind, name, port }: (typeof SERVICES)[number]) {
  const check = kind === "consul-ttl" ? { ttl: "10s" } : { http: `http://127.0.0.1:${port}/`, interval: "2s" };
  return { name, port, check };
}
