import { accepts, checkNoSurplus } from "@dister/types/internal/arguments";
import { openConnection } from "./connection.ts";
import { HOST_CHECKS, type HostOptions } from "./driver-socket.ts";
import { type ProbeResult, runProbe } from "./probe.ts";

/** The target of {@link tcpProbe}. With `tls`, the handshake must succeed too. */
export type TcpProbeOptions = HostOptions;

const checkOptions = accepts.fields<TcpProbeOptions>(HOST_CHECKS);

/**
 * Connects and closes without sending data: ok if the connection opens and, with `tls`, the certificate is valid.
 * @example
 * ```js
 * const { ok, failure, latencyMs } = await tcpProbe({ host: "127.0.0.1", port: 5432, timeoutMs: 2_000 });
 * ```
 */
export async function tcpProbe(options: TcpProbeOptions, ...surplus: undefined[]): Promise<ProbeResult> {
  checkNoSurplus(surplus);
  checkOptions("options", options);
  return runProbe(options, (finish) =>
    openConnection(options, finish, { onOpen: () => finish("passed", "connected") }),
  );
}
