// The thread of `WriteThread`. It waits for a job in shared memory, writes its parts, and syncs the file.

const { fdatasyncSync, writeSync } = process.getBuiltinModule("node:fs");
const { SLOT, slots, shared } = process.getBuiltinModule("node:worker_threads").workerData;
for (let job = 0; ;) {
  while (Atomics.load(slots, SLOT.started) === job) Atomics.wait(slots, SLOT.started, job);
  const descriptor = slots[SLOT.descriptor];
  const headers = new Float64Array(shared, 0, 2 * slots[SLOT.partCount]);
  try {
    for (let at = 0, offset = headers.byteLength; at < headers.length; offset += headers[at + 1], at += 2) {
      const bytes = new Uint8Array(shared, offset, headers[at + 1]);
      for (let done = 0; done < bytes.length;) {
        done += writeSync(descriptor, bytes, done, bytes.length - done, headers[at] + done);
      }
    }
    fdatasyncSync(descriptor);
  } catch (error) {
    if (error.errno === undefined) throw error;
    slots[SLOT.errno] = error.errno;
  }
  job = (job + 1) | 0;
  Atomics.store(slots, SLOT.ended, job);
  Atomics.notify(slots, SLOT.ended);
}
