// `dister init` and `dister join` with the bundled daemon. The bundled command line would look for a daemon from `pnpm build`.
import { run } from "../../../../apps/cli/src/run.ts";
import { DAEMON } from "./machine.ts";

const { stdin, stdout, stderr, env } = process;
const io = { stdin, stdout, stderr, env, command: "dister", outputLost: new AbortController().signal };
process.exitCode = await run(process.argv.slice(2), { ...io, onSignal: () => () => {} }, { daemon: DAEMON });
