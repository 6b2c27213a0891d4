/** What the definition of a check must and may contain. */
interface CheckRules {
  /** The fields without which the check cannot run. */
  readonly needs: readonly ("host" | "port" | "user" | "url" | "script" | "ttlMs")[];
  /** Whether the check accepts the field `tls`. */
  readonly tls: boolean;
}

/** The types of checks. `probeFor` of `@dister/health` runs them. */
export const CHECK_TYPES = {
  tcp: { needs: ["host", "port"], tls: true },
  http: { needs: ["url"], tls: false },
  mysql: { needs: ["host", "port", "user"], tls: true },
  pgsql: { needs: ["host", "port", "user"], tls: true },
  redis: { needs: ["host", "port"], tls: true },
  grpc: { needs: ["host", "port"], tls: true },
  custom: { needs: ["script"], tls: false },
  ttl: { needs: ["host", "ttlMs"], tls: false },
} as const satisfies Record<string, CheckRules>;

/** The type of a check. */
export type CheckType = keyof typeof CHECK_TYPES;

export const CHECK_TYPE_NAMES = Object.keys(CHECK_TYPES) as readonly CheckType[];
