import { up } from "../src/up/up.ts";

/** Runs `dister up` in a separate process, so that a test can kill it. */
const [daemon, data, basePort] = process.argv.slice(2) as [string, string, string];
const { stdout, stderr, stdin, env } = process;
const io = { stdout, stderr, stdin, env, command: "dister", onSignal: () => () => {} };
await up({ nodes: 2, data, basePort: Number(basePort), host: "127.0.0.1" }, io, [process.execPath, daemon]);
