import { expect, test } from "vitest";
import { fromBase64, toBase64 } from "./base64.ts";

test.each([0, 1, 8_193, 200_000])("%i bytes are converted as Node.js converts them", (length) => {
  const bytes = Buffer.alloc(length, Uint8Array.of(0, 0xff, 0x80, 0x41, 0xfb));
  expect(toBase64(bytes)).toBe(bytes.toString("base64"));
  expect(bytes.equals(fromBase64(bytes.toString("base64")))).toBe(true);
});
