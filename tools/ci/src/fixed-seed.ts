// In the unit tier, a property test gets the same inputs in every run. The deep tier draws new inputs each time.
import fc from "fast-check";

fc.configureGlobal({ seed: 1 });
