import { expect, test } from "vitest";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

/** No directory can be created here. */
const ELSEWHERE = "/dev/null/dister";

test.each([
  `init --dir ${ELSEWHERE} --address 127.0.0.1`,
  `join --dir ${ELSEWHERE}`,
  `leave --dir ${ELSEWHERE}`,
  `snapshot restore ${ELSEWHERE}.backup --SavePath=${ELSEWHERE}`,
  `recover --SavePath=${ELSEWHERE}`,
  `node reset --SavePath=${ELSEWHERE}`,
  `token reset --SavePath=${ELSEWHERE}`,
])("dister %s refuses --api, instead of changing this machine", async (line) => {
  const io = new Capture();
  expect(await run(["--api", "127.0.0.1:1", ...line.split(" ")], io)).toBe(2);
  expect(io.err).toContain("cannot use --api");
});
