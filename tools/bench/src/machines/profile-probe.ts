// Runs inside a server or a host, and records a CPU profile of its main thread when the parent asks for one.

import { writeFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import { isMainThread } from "node:worker_threads";

interface Message {
  /** Absent in the messages for a host. */
  readonly profile?: "start" | "stop";
  readonly path: string;
}

if (isMainThread) {
  const session = new Session();
  session.connect();
  process.on("message", (message: Message) => void answer(session, message));
}

async function answer(session: Session, { profile: step, path }: Message): Promise<void> {
  if (step === undefined) return;
  if (step === "start") {
    await session.post("Profiler.enable");
    await session.post("Profiler.start");
  } else {
    const { profile } = await session.post("Profiler.stop");
    writeFileSync(path, JSON.stringify(profile));
  }
  process.send!({ profile: step });
}
