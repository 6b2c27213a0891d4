import { ACCOUNT_ATTACKS } from "./account-attacks.ts";
import type { AttacksByLimit } from "./attack.ts";
import { CONSUL_ATTACKS } from "./consul-attacks.ts";
import { DNS_ATTACKS } from "./dns-attacks.ts";
import { KEY_ATTACKS } from "./key-attacks.ts";
import { LEASE_ATTACKS } from "./lease-attacks.ts";
import { NODE_ATTACKS } from "./node-attacks.ts";
import { QUOTA_ATTACKS } from "./quota-attacks.ts";
import { SERVICE_ATTACKS } from "./service-attacks.ts";
import { TRANSPORT_ATTACKS } from "./transport-attacks.ts";
import { UNREACHABLE_LIMITS } from "./unreachable-limits.ts";

/** A limit without an entry is a type error. */
export const ATTACKS: AttacksByLimit = {
  ...KEY_ATTACKS,
  ...LEASE_ATTACKS,
  ...SERVICE_ATTACKS,
  ...CONSUL_ATTACKS,
  ...TRANSPORT_ATTACKS,
  ...QUOTA_ATTACKS,
  ...ACCOUNT_ATTACKS,
  ...DNS_ATTACKS,
  ...NODE_ATTACKS,
  ...UNREACHABLE_LIMITS,
};
