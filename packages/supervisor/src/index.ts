/** Keeps the processes of a program alive behind one port. `dister run` is built on it. */
export type { Route, Traffic } from "./core/traffic.ts";
