import type { Socket } from "node:net";
import type { Capacity } from "./capacity.ts";
import type { RoutedRequest, Router } from "./router.ts";
import { breakOff, heldBytesOf, ProgramSocket, splice } from "./sockets.ts";

/** Joins a caller's connection to a process. The first bytes from the process count as its answer. */
export function forwardConnection(caller: Socket, router: Router, capacity: Capacity): void {
  let connecting: Socket | undefined;
  const slot = capacity.admit(() => breakOff(caller));
  const request: RoutedRequest = {
    start(port) {
      const program = new ProgramSocket(port);
      const retry = (): void => router.retry(request, program.refusal);
      connecting = program;
      program.on("close", retry).on("connect", () => {
        connecting = undefined;
        program.off("close", retry);
        if (caller.destroyed) return breakOff(program);
        splice(caller, program, capacity, slot);
        program.once("data", () => router.answered(request));
      });
    },
    reject: () => caller.destroy(),
    cut: () => breakOff(caller),
  };
  caller.on("close", () => {
    capacity.release(slot);
    router.finish(request);
    connecting?.destroy();
  });
  if (!capacity.prolong(slot)) return breakOff(caller);
  capacity.hold(slot, heldBytesOf(caller.pause()));
  router.submit(request);
}
