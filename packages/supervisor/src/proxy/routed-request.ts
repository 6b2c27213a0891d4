import type { Arrival } from "../routes/split.ts";
import type { Visit } from "../routes/visit.ts";

/**
 * Why an attempt can be followed by another.
 * - `refused`: the process has refused the connection.
 * - `unread`: the process has closed the connection without reading the request.
 * - `resourceExhaustion`: the proxy could not open a connection, which is no fault of the process.
 */
export type RetryCause = "refused" | "unread" | "resourceExhaustion";

/** A request, or with tcp a connection. The router may call these methods before `submit`, `retry`, or `route` returns. */
export interface RoutedRequest extends Pick<Arrival, "kind"> {
  /** Absent for a TCP connection, which is not counted. */
  readonly visit?: Visit | undefined;
  /** True while the process waits for more of the request's body. */
  readonly isUploading?: boolean | undefined;
  /** True once a reply without a body is complete. */
  readonly isReplyEmpty?: boolean | undefined;
  /** Requests with the same number go to the same process, as long as that process is in use. */
  readonly affinity?: number | undefined;
  /** Starts one attempt at the process with this port. */
  start(port: number): void;
  /** Ends the present attempt, because the request is repeated at another process. */
  cancel?(): void;
  /** Called if no process can take the request, which must then fail. The router no longer tracks the request. */
  reject(): void;
  /** The time limit of a drain has passed, so the request must be closed. The router has already forgotten it. */
  cut(): void;
}
