// The checks of an agent's instances follow their machine to a new address.

import { membershipOf } from "@dister/types/internal";
import { expect } from "vitest";
import { check } from "./check.ts";
import { HERE, joined, NAME, THERE } from "./machine-steps.ts";

const checksAt = (host: string, inUrl = host) =>
  [
    { type: "http", url: `http://${inUrl}:8080/${HERE}?key=secret` },
    { type: "http", url: `https://${inUrl}`, user: "u", pass: "p" },
    { type: "tcp", host, port: 1 },
    { type: "http", url: `http://${HERE}0/` },
    { type: "http", url: "/health", host: "db.invalid", port: 1 },
  ] as const;

for (const [version, address, expected] of [
  [6, THERE, checksAt(THERE)],
  [6, "fd00::2", checksAt("fd00::2", "[fd00::2]")],
  [5, THERE, checksAt(HERE)],
] as const) {
  check(
    `in state version ${version}, checks go to ${expected[2].host} after a move to ${address}`,
    async (store, make) => {
      await store.apply([make.membership(membershipOf([], version))]);
      const { join, register } = await joined(store, make);
      await register({ checks: [...checksAt(HERE)] });
      await register({ id: "onlyUrl", host: undefined, port: undefined, checks: [checksAt(HERE)[0]] });
      await join({ address, knownAddress: HERE, keepsAddress: true });
      expect(store.instance(NAME)!.checks).toEqual(checksAt(HERE));
      await join({ address, knownAddress: address });
      expect(store.instance(NAME)).toMatchObject({ host: address, checks: expected });
      const { host, checks } = store.instance({ ...NAME, id: "onlyUrl" })!;
      expect([host, checks]).toEqual([undefined, [expected[0]]]);
    },
  );
}
