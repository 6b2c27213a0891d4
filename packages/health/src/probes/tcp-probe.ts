import { openConnection } from "./connection.ts";
import { HOST_NAMES, type HostOptions } from "./driver-socket.ts";
import { type ProbeResult, runProbe } from "./probe.ts";

/** The target of {@link tcpProbe}. With `tls`, the handshake must succeed too. */
export type TcpProbeOptions = HostOptions;

/**
 * Connects and closes without sending data: ok if the connection opens and, with `tls`, the certificate is valid.
 * @example
 * ```js
 * const { ok, failure, latencyMs } = await tcpProbe({ host: "127.0.0.1", port: 5432, timeoutMs: 2_000 });
 * ```
 */
export function tcpProbe(options: TcpProbeOptions): Promise<ProbeResult> {
  return runProbe(options, HOST_NAMES, (finish) =>
    openConnection(options, finish, { onOpen: () => finish("passed", "connected") }),
  );
}
