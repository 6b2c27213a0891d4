// Finds the `dister run` that has started a program. Only the platform of Node.js imports this file.

import { RUN_VARIABLE, type RunInstance } from "@dister/model/deploys";

/** Returns undefined unless this process runs under `dister run`. */
export function findSupervision(): RunInstance | undefined {
  const text = process.env[RUN_VARIABLE];
  return text?.startsWith("{") ? (JSON.parse(text) as RunInstance) : undefined;
}
