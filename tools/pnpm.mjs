// Runs pnpm, also on a machine that lacks it: `node tools/pnpm.mjs run build`.
import { run, toolEnvironment } from "./toolchain.mjs";

process.exitCode = await run("pnpm", process.argv.slice(2), toolEnvironment());
