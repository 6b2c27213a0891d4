// Connects a program to the `dister run` that has started it. Only the platform of Node.js imports this file.

import { connect } from "node:net";
import { RUN_VARIABLE, type RunInstance } from "@dister/model";
import type { Supervision } from "./platform.ts";

/** The reason of a refusal is cut to this length, which is all that fits into the `meta` of an instance. */
const TEXT_CHARS_MAX = 1_024;

/** Returns undefined unless this process runs under `dister run`. */
export function findSupervision(): Supervision | undefined {
  const text = process.env[RUN_VARIABLE];
  if (!text?.startsWith("{")) return undefined;
  const instance = JSON.parse(text) as RunInstance;
  return {
    ...instance,
    openReporter(onError) {
      if (instance.socket === undefined) return undefined;
      const socket = connect(instance.socket).unref();
      socket.on("error", ({ message }) => onError(new Error(`config() cannot report to dister run: ${message}`)));
      return {
        startId: instance.startId,
        report(_config, use) {
          if (use === undefined) return void socket.destroy();
          const refused = use.refused && { ...use.refused, reason: use.refused.reason.slice(0, TEXT_CHARS_MAX) };
          if (socket.writable) socket.write(`${JSON.stringify({ ...use, refused })}\n`);
        },
      };
    },
  };
}
