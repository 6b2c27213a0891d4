// Takes the place of `node:worker_threads` where the store starts the thread that writes its database, in the bundle of `disterd`.

import { Worker as Thread, type WorkerOptions } from "node:worker_threads";
import { readPart } from "./parts.ts";

/** Ignores the given file, which could belong to another version of dister by the time the thread starts. */
export class Worker extends Thread {
  constructor(_file: URL, options: WorkerOptions) {
    super(readPart("part-store-worker"), { ...options, eval: true });
  }
}
