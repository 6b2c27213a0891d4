import { expect, it } from "vitest";
import { assertNodeVersion } from "./node-version.ts";

it.each(["20.20.2", "22.19.0", "24.21.0", "25.9.0"])("Node.js %s is rejected in one line", (version) => {
  expect(() => assertNodeVersion(version)).toThrow(
    new RegExp(`^a node needs Node\\.js 26 or newer; this is v${version}$`),
  );
});

it.each(["26.0.0", "27.0.0-alpha.1", "100.0.0", process.versions.node])("Node.js %s is supported", (version) => {
  expect(() => assertNodeVersion(version)).not.toThrow();
});
