import { accepts, checkNoSurplus } from "@dister/types/internal/arguments";
import { openConnection } from "./connection.ts";
import { HOST_CHECKS, type HostOptions, usesTls } from "./driver-socket.ts";
import { tryPort } from "./port-attempt.ts";
import { type ProbeResult, runProbe } from "./probe.ts";

/** The target of {@link tcpProbe}. With `tls`, the handshake must succeed too. */
export type TcpProbeOptions = HostOptions;

const checkOptions = accepts.fields<TcpProbeOptions>(HOST_CHECKS);

/**
 * Ok if the port accepts connections and, with `tls`, the certificate is valid. It sends no data. On Linux, a probe without `tls`
 * ends before TCP's handshake is complete, so the program behind the port sees no connection.
 * @example
 * ```js
 * const { ok, failure, latencyMs } = await tcpProbe({ host: "127.0.0.1", port: 5432, timeoutMs: 2_000 });
 * ```
 */
export async function tcpProbe(options: TcpProbeOptions, ...surplus: undefined[]): Promise<ProbeResult> {
  checkNoSurplus(surplus);
  checkOptions("options", options);
  return runProbe(options, (finish) =>
    usesTls(options)
      ? openConnection(options, finish, { onOpen: () => finish("passed", "connected") })
      : tryPort(options, finish),
  );
}
