import { openConnection } from "./connection.ts";
import type { HostOptions } from "./driver-socket.ts";
import { type ProbeComponents, type ProbeResult, runProbe } from "./probe.ts";

export type TcpProbeOptions = HostOptions;

/** Connects and closes without sending data: ok if the connection opens and, with `tls`, the certificate is valid. */
export function tcpProbe(options: TcpProbeOptions, components: ProbeComponents = {}): Promise<ProbeResult> {
  return runProbe(options, components, (finish) =>
    openConnection(options, components, finish, { onOpen: () => finish("passed", "connected") }),
  );
}
