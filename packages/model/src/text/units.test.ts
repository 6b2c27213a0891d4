import { expect, test } from "vitest";
import { bytesText, durationText } from "./units.ts";

test.each([
  [-5, "0 s"],
  [850, "850 ms"],
  [12_340, "12.3 s"],
  [179_000, "2 min 59 s"],
  [300_000, "5 min"],
  [3_600_000, "1 h"],
  [12_000_000, "3 h 20 min"],
  [86_400_000, "1 d"],
  [187_200_000, "2 d 4 h"],
])("%i ms are shown as %s", (ms, text) => {
  expect(durationText(ms)).toBe(text);
});

test.each([
  [1_023, "1023 B"],
  [1_024, "1.0 KiB"],
  [8.5 * 2 ** 20, "8.5 MiB"],
  [2 ** 50, "1024.0 TiB"],
])("%i bytes are shown as %s", (bytes, text) => {
  expect(bytesText(bytes)).toBe(text);
});
