// Runs turbo without its telemetry. turbo.json has no such setting, and the shell of Windows cannot set a variable for one command.
import { run } from "./toolchain.mjs";

process.exitCode = await run("turbo", process.argv.slice(2), { ...process.env, TURBO_TELEMETRY_DISABLED: "1" });
