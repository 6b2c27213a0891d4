// Runs inside a server or a host, and records a CPU profile of its main thread when the parent asks for one.

import { writeFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import { isMainThread } from "node:worker_threads";

if (isMainThread) {
  const session = new Session();
  session.connect();
  process.on("message", async ({ profile, path }: { profile?: "start" | "stop"; path: string }) => {
    if (profile === "start") {
      await session.post("Profiler.enable");
      await session.post("Profiler.start");
    } else if (profile === "stop") {
      writeFileSync(path, JSON.stringify((await session.post("Profiler.stop")).profile));
      process.send!({ profile: "written" });
    }
  });
}
