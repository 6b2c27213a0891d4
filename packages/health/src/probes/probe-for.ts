import { DisterError } from "@dister/types";
import { CHECK_TYPE_NAMES, type Check, type CheckType } from "@dister/types/internal";
import { type CustomChecks, customProbe } from "./custom-probe.ts";
import { grpcProbe } from "./grpc-probe.ts";
import { httpProbe } from "./http-probe.ts";
import { mysqlProbe } from "./mysql-probe.ts";
import { pgsqlProbe } from "./pgsql-probe.ts";
import type { Probe, ProbeOptions } from "./probe.ts";
import { redisProbe } from "./redis-probe.ts";
import { tcpProbe } from "./tcp-probe.ts";

/** Types with a probe. For the type `ttl`, the application sends reports. */
export type ProbedType = Exclude<CheckType, "ttl">;

/** Common settings of the probes in one process. */
export interface ProbeSettings extends Pick<ProbeOptions, "allow" | "secureContext" | "clock" | "lookup"> {
  /** Executables that `custom` checks may run; default: none. */
  readonly custom?: CustomChecks;
  /** True for a script or an HTTP request from a service file of this machine. The output then shows what it has returned. */
  readonly isTrusted?: boolean;
}

/**
 * Returns the probe of a check, with its timeout.
 * @param settings - replacements for the defaults.
 * @throws DisterError `DISTER_ERR_INVALID` with the name of a required field that the check does not have.
 */
export function probeFor(type: ProbedType, check: Omit<Check, "id" | "type">, settings: ProbeSettings = {}): Probe {
  const { allow, secureContext, custom = "off", isTrusted = false, clock, lookup } = settings;
  const { timeoutMs, tls } = check;
  const required = <Field extends RequiredField>(field: Field) => requiredField(type, field, check[field]);
  const common = { timeoutMs, allow, secureContext, verify: check.verify, clock, lookup };
  const address = () => ({ host: required("host"), port: required("port"), tls, ...common });
  const login = () => ({ ...address(), user: required("user"), pass: check.pass, database: nonEmpty(check.database) });
  switch (type) {
    case "tcp":
      return run(address(), tcpProbe);
    case "http": {
      const { method, headers, body, expect, contains, equals } = check;
      const request = { url: required("url"), method, headers, body, redirects: check.redirects ?? 0 };
      const name = typeof tls === "string" ? tls : undefined;
      const options = { ...request, tls: name, expect, contains, equals, showsBody: isTrusted, ...common };
      return run(options, httpProbe);
    }
    case "mysql":
      return run(login(), mysqlProbe);
    case "pgsql":
      return run(login(), pgsqlProbe);
    case "redis":
      return run({ ...address(), user: nonEmpty(check.user), pass: nonEmpty(check.pass) }, redisProbe);
    case "grpc":
      return run({ ...address(), service: check.service }, grpcProbe);
    case "custom":
      return run(
        {
          script: required("script"),
          allowed: isTrusted ? "any" : custom,
          isTrusted,
          result: check.result,
          timeoutMs,
          clock,
        },
        customProbe,
      );
    default: {
      const unknown: never = type;
      const allowed = `one of ${CHECK_TYPE_NAMES.filter((name) => name !== "ttl").join(", ")}`;
      throw new DisterError("DISTER_ERR_INVALID", { field: "type", got: String(unknown), allowed });
    }
  }
}

function run<O extends ProbeOptions>(options: O, probe: (options: O) => ReturnType<Probe>): Probe {
  return (signal) => probe({ ...options, signal });
}

/** An empty string means no value, as in definitions of the original system. */
function nonEmpty(value: string | undefined): string | undefined {
  return value === "" ? undefined : value;
}

/** Fields that a type can require. */
type RequiredField = "host" | "port" | "user" | "url" | "script";

function requiredField<Value>(type: CheckType, field: RequiredField, value: Value): NonNullable<Value> {
  if (value) return value;
  const allowed = `a value, required by type ${type}`;
  throw new DisterError("DISTER_ERR_INVALID", { field, got: "nothing", allowed });
}
