import type { Socket } from "node:net";
import type { RoutedRequest, Router } from "./router.ts";
import { breakOff, connectToProcess, splice } from "./sockets.ts";

/** Joins a caller's connection to a process. The first bytes from the process count as its answer. */
export function forwardConnection(caller: Socket, router: Router): void {
  let connecting: Socket | undefined;
  const request: RoutedRequest = {
    start(port) {
      const program = connectToProcess(port, (isOpen) => {
        connecting = undefined;
        if (!isOpen) return router.retry(request, "refused");
        if (caller.destroyed) return breakOff(program);
        splice(caller, program);
        program.once("data", () => router.answered(request));
      });
      connecting = program;
    },
    reject: () => caller.destroy(),
    cut: () => breakOff(caller),
  };
  caller.on("close", () => {
    router.finish(request);
    connecting?.destroy();
  });
  router.submit(request);
}
