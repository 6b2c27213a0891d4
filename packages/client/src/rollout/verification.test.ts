import { expect, test } from "vitest";
import type { RolloutInstance } from "./rollout-stages.ts";
import { forVerification } from "./verification.ts";

const addressFor = (address: string, previewPort?: number): string =>
  forVerification({ id: "a", address, seen: { id: 1, previewPort } } as RolloutInstance).address;

test.each(["-Kx:80", "$(id):80", "[::1;id]:80", "*"])(
  "the stored address %s never reaches a verification",
  (address) => {
    for (const port of [undefined, 81]) expect(() => addressFor(address, port)).toThrow("a has an invalid host");
  },
);

test("the port of a preview never changes the host", () => {
  const addresses = ["127.0.0.1:80", "127.0.0.1", "[::1]:80"].map((address) => addressFor(address, 81));
  expect(addresses).toEqual(["127.0.0.1:81", "127.0.0.1:81", "[::1]:81"]);
});
