/** What the definition of a check must and may contain. */
interface CheckRules {
  /** The fields without which the check cannot run. */
  readonly needs: readonly ("host" | "port" | "user" | "url" | "script" | "ttlMs")[];
  /** The fields that a check of this type can have, besides {@link COMMON_CHECK_FIELDS}. */
  readonly fields: readonly string[];
}

/** The fields of every type. A node sets `loopback` on all checks of a caller without the right `checks`. */
const COMMON_CHECK_FIELDS = ["id", "type", "name", "notes", "loopback"] as const;

const TIMING = ["intervalMs", "timeoutMs", "rise", "fall", "jitter"] as const;
const CONNECTING = ["host", "port", "tls", "verify", ...TIMING] as const;
const DATABASE = ["user", "pass", "database", ...CONNECTING] as const;
const REQUEST = ["url", "method", "headers", "body", "redirects", "expect", "contains", "equals"] as const;

/** The types of checks. `probeFor` of `@dister/health` runs them. */
export const CHECK_TYPES = {
  tcp: { needs: ["host", "port"], fields: CONNECTING },
  http: { needs: ["url"], fields: [...REQUEST, ...CONNECTING] },
  mysql: { needs: ["host", "port", "user"], fields: DATABASE },
  pgsql: { needs: ["host", "port", "user"], fields: DATABASE },
  redis: { needs: ["host", "port"], fields: ["user", "pass", ...CONNECTING] },
  grpc: { needs: ["host", "port"], fields: ["service", ...CONNECTING] },
  custom: { needs: ["script"], fields: ["script", "result", ...TIMING] },
  // A `ttl` check sends nothing, so no result can depend on these three times. The routes of 2018 add them to every check.
  ttl: { needs: ["host", "ttlMs"], fields: ["host", "ttlMs", "intervalMs", "timeoutMs", "jitter"] },
} as const satisfies Record<string, CheckRules>;

/** The type of a check. */
export type CheckType = keyof typeof CHECK_TYPES;

export const CHECK_TYPE_NAMES = Object.keys(CHECK_TYPES) as readonly CheckType[];

/** Returns the types of checks that can have a field. */
export function checkTypesWith(field: string): CheckType[] {
  return CHECK_TYPE_NAMES.filter((type) => hasCheckField(type, field));
}

export function hasCheckField(type: CheckType, field: string): boolean {
  const lists: (readonly string[])[] = [COMMON_CHECK_FIELDS, CHECK_TYPES[type].fields];
  return lists.some((fields) => fields.includes(field));
}
