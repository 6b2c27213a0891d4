import type { Socket } from "node:net";
import type { Capacity } from "./capacity.ts";
import type { RoutedRequest } from "./routed-request.ts";
import type { Router } from "./router.ts";
import { ProgramSocket, reset, splice } from "./sockets.ts";

/** Joins a caller's connection to a process. The first bytes from the process count as its answer. */
export function forwardConnection(caller: Socket, router: Router, capacity: Capacity): void {
  let connecting: Socket | undefined;
  const record = capacity.admit(() => reset(caller));
  // Putting the first bytes back stops the reading until the process is there.
  const keep = (bytes: Buffer): void => {
    caller.pause().unshift(bytes);
    capacity.update(record, { phase: "lasting", heldBytes: bytes.length, isBlocked: false, hasTimeLimit: false });
  };
  const request: RoutedRequest = {
    start(port) {
      const program = new ProgramSocket(port, capacity);
      const retry = (): void => router.retry(request, program.refusal);
      connecting = program;
      program.on("close", retry).on("connect", () => {
        connecting = undefined;
        program.off("close", retry);
        if (caller.destroyed) return reset(program);
        caller.off("data", keep);
        splice(caller, program, capacity, record);
        program.once("data", () => router.answered(request));
      });
    },
    reject: () => caller.destroy(),
    cut: () => reset(caller),
  };
  caller.on("close", () => {
    capacity.release(record);
    router.finish(request);
    connecting?.destroy();
  });
  if (!capacity.prolong(record)) return reset(caller);
  caller.once("data", keep);
  router.submit(request);
}
