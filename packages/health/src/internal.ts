/** What only dister's own packages use. It can change in any release. */
export { allowChecks } from "./probes/address-guard.ts";
export { SCRIPT_OUTPUT_CHARS_MAX } from "./probes/custom-probe.ts";
export { TARGET_BYTES_MAX } from "./probes/driver-socket.ts";
export { ANSWER_BYTES_MAX, BODY_BYTES_MAX } from "./probes/http-probe.ts";
export { OUTPUT_CHARS_MAX } from "./probes/probe.ts";
export { type ProbedType, type ProbeSettings, probeFor } from "./probes/probe-for.ts";
export { canBeSeen } from "./probes/silent-socket.ts";
export { trustedContext } from "./probes/trusted-certificates.ts";
