import { expect, it } from "vitest";
import { assertNodeVersion } from "./node-version.ts";

it.each(["20.20.2", "22.18.9", "23.11.0", "24.10.0", "25.0.0"])("Node.js %s is rejected in one line", (version) => {
  expect(() => assertNodeVersion(version)).toThrow(
    new RegExp(`^a node needs Node\\.js 22\\.19, 24\\.11 or 26 and newer; this is v${version}$`),
  );
});

it.each(["22.19.0", "24.11.0", "24.21.0", "26.0.0", process.versions.node])("Node.js %s is supported", (version) => {
  expect(() => assertNodeVersion(version)).not.toThrow();
});
