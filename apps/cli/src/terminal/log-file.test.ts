import { expect, test, vi } from "vitest";
import { logFile } from "./log-file.ts";

test.for([
  { freeBytes: 0, kept: "", lostCount: 3 },
  { freeBytes: 4, kept: "one\n", lostCount: 2 },
  { freeBytes: 6, kept: "one\ntw\n", lostCount: 2 },
])("a log resumes each time that its disk was full after $freeBytes bytes", ({ freeBytes, kept, lostCount }) => {
  const file = { text: "", bytesMax: 0 };
  const onFailure = vi.fn();
  const log = logFile((bytes) => {
    const part = bytes.subarray(0, file.bytesMax - file.text.length);
    if (part.length === 0) throw new Error("ENOSPC");
    file.text += String(part);
    return part.length;
  }, onFailure);
  for (const round of [1, 2]) {
    Object.assign(file, { text: "", bytesMax: freeBytes });
    log.write("one\ntwo\n");
    log.write("three\n");
    file.bytesMax = 1_000;
    log.write("four\n");
    log.write("five\n");
    const notice = `dister: ${lostCount} lines were lost, because the output could not be written: ENOSPC`;
    expect(file.text).toBe(`${kept}${notice}\nfour\nfive\n`);
    expect(onFailure).toHaveBeenCalledTimes(round);
  }
});
