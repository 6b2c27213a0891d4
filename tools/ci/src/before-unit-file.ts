// Vitest runs this before each file of the unit tier.
import { flushCompileCache } from "node:module";
import "./only-loopback.ts";
import * as fc from "fast-check";
import { beforeAll } from "vitest";

// A property test gets the same inputs in every run. The deep tier draws new inputs each time.
fc.configureGlobal({ seed: 1 });

// The other workers can use what this file has compiled. Otherwise the cache would be written only when this worker ends.
beforeAll(() => flushCompileCache());
