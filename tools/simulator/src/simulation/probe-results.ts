/** What a simulated check can find. */
export const RESULTS = {
  passed: { ok: true, answered: true, latencyMs: 1, output: "connected" },
  refused: { ok: false, answered: true, failure: "refused", latencyMs: 1, output: "refused" },
  unreachable: { ok: false, answered: false, failure: "unreachable", latencyMs: 1, output: "no route" },
  notRun: { ok: false, answered: false, failure: "notRun", latencyMs: 0, output: "no such script" },
} as const;

export type ProbeResult = (typeof RESULTS)[keyof typeof RESULTS];

/** The checks of a node in a run without programs. Every simulated node needs a probe, or it would connect to real addresses. */
export const WITHOUT_PROGRAMS = { probe: async () => RESULTS.unreachable };
