import { escapedId } from "@dister/model/consul-catalog";
import { LIMITS } from "@dister/types";
import { type CheckConfig, type DefinedCheck, type FixedCheck, withLoginAsHeader } from "@dister/types/internal";
import { ConsulError, unsupported } from "../base/errors.ts";
import { Fields } from "../base/fields.ts";
import { defaultCheckId } from "../base/ids.ts";
import { assertKnownFields } from "../base/known-fields.ts";
import { type CheckStatus, STATUSES } from "./checks.ts";
import { VALUE_SEPARATOR, viewDefinition } from "./definition-view.ts";

/** A check of dister before its validation. */
export interface CheckInput {
  readonly id?: string | undefined;
  readonly type: string;
  readonly [field: string]: unknown;
}

/** A check that dister runs. */
export interface CheckDefinition {
  readonly check: CheckInput;
  /** The status that the check has until its first result. */
  readonly status: CheckStatus;
  readonly forgetMs: number | undefined;
  /** For a check of `catalog/register`: what its `Definition` says beyond `check`. */
  readonly written?: DefinedCheck;
}

/** Maximum number of checks in one request or file. The limit for an instance can be lower. */
const CHECKS_MAX = 64;
const TIMEOUT_MS = 10_000;
const REDIRECTS = 10;
/**
 * Minimum values for a check's interval and for `DeregisterCriticalServiceAfter`. As in Consul, shorter times are raised to them.
 */
const INTERVAL_MS_MIN = 1_000;
const FORGET_MS_MIN = 60_000;

const UNSUPPORTED = ["UDP", "H2PING", "DockerContainerID", "AliasService", "AliasNode", "OSService"];
const DEFINED_TARGETS = ["HTTP", "TCP", "GRPC", ...UNSUPPORTED];

const TARGETS: Readonly<Record<string, (fields: Fields) => CheckInput>> = {
  HTTP: httpTarget,
  TCP: (fields) => ({ type: "tcp", ...addressOf(fields, "TCP"), ...tlsOf(fields, "TCPUseTLS") }),
  GRPC: (fields) => ({ type: "grpc", ...addressOf(fields, "GRPC"), ...tlsOf(fields, "GRPCUseTLS") }),
  TTL: (fields) => ({ type: "ttl", ttlMs: fields.durationMs("TTL") }),
  Args: (fields) => scriptTarget(fields.texts("Args")),
  ScriptArgs: (fields) => scriptTarget(fields.texts("ScriptArgs")),
  Script: (fields) => scriptTarget(["/bin/sh", "-c", fields.text("Script")!]),
};

/** Returns the checks in a Consul service definition, each with the id that it gets if it does not specify one. */
export function checksIn(service: Fields): [check: Fields, defaultId: string][] {
  const id = service.text("ID") ?? service.text("Name") ?? "";
  const order = service.dialect === "file" ? ["Checks", "Check"] : ["Check", "Checks"];
  const checks = order.flatMap((name) => service.objects(name));
  if (checks.length > CHECKS_MAX) throw service.invalid("Checks", `at most ${CHECKS_MAX} checks`);
  if (id.length > LIMITS.instanceIdCharsMax)
    throw service.invalid("ID", `at most ${LIMITS.instanceIdCharsMax} characters`);
  return checks.map((check, at) => [check, defaultCheckId(id, at, checks.length)]);
}

/** Translates a check definition of Consul's agent API into a check that dister runs. */
export function checkDefinitionOf(fields: Fields, defaultId: string): CheckDefinition {
  const other = UNSUPPORTED.find((name) => fields.value(name) !== undefined);
  if (other !== undefined) throw unsupported(fields.pathOf(other));
  const kinds = Object.keys(TARGETS).filter((name) => (name === "TTL" ? fields.durationMs(name) : fields.value(name)));
  if (kinds.length !== 1)
    throw new ConsulError(400, "Invalid check: expected exactly one of HTTP, TCP, GRPC, TTL, Args");
  const target = TARGETS[kinds[0]!]!(fields);
  const forgetMs = fields.durationMs("DeregisterCriticalServiceAfter") || undefined;
  const check = {
    id: escapedId(fields.text("CheckID") ?? fields.text("ID") ?? defaultId),
    name: fields.text("Name"),
    notes: fields.text("Notes"),
    ...target,
    ...(target.type !== "ttl" && timingOf(fields)),
  };
  return { check, status: statusIn(fields), forgetMs: forgetMs && Math.max(forgetMs, FORGET_MS_MIN) };
}

/** Translates a check of `catalog/register` as one that is never run, and keeps its registered status. */
export function fixedCheckOf(fields: Fields): FixedCheck {
  const name = fields.text("Name");
  const id = fields.text("CheckID") ?? name;
  if (id === undefined) throw fields.invalid("CheckID", "a text");
  return { id, name, status: statusIn(fields), notes: fields.text("Notes"), output: fields.text("Output") };
}

/**
 * Translates a check of `catalog/register` whose `Definition` has something to probe. Undefined for any other check: Go's client
 * always sends a `Definition`, with durations of zero.
 */
export function definedCheckOf(fields: Fields): CheckDefinition | undefined {
  const definition = new Fields(fields.value("Definition"), fields.pathOf("Definition"));
  if (!DEFINED_TARGETS.some((kind) => definition.value(kind))) return undefined;
  assertKnownFields(definition, "definition");
  const { id, name, notes, status } = fixedCheckOf(fields);
  const { check, forgetMs } = checkDefinitionOf(definition, id);
  assertReadsBack(definition, check);
  return { check: { ...check, name, notes }, status, forgetMs, written: { id, ...beyondCheck(definition, check) } };
}

/** Refuses what a check cannot keep as it was written, because Terraform would see a change in every plan. */
function assertReadsBack(definition: Fields, check: CheckInput): void {
  const stored = withLoginAsHeader(check) as CheckConfig;
  const headers = check.type === "http" ? headersIn(definition) : [];
  if (check.type === "http" && headers.length < definition.entries("Header").length)
    throw definition.invalid("Header", "no header Connection, because each check has a connection of its own");
  const view = viewDefinition(stored, { id: "", ...beyondCheck(definition, check) }, true) as Record<string, string>;
  const target = check.type.toUpperCase();
  if (view[target] === definition.text(target)) return;
  // The message must not repeat a password.
  const normalUrl =
    "a URL in normal form if it has a login: a host in lower case, a path, no default port, and no needless escapes";
  throw definition.invalid(target, check.type === "http" ? normalUrl : `host:port, written as ${view[target]}`);
}

function beyondCheck(definition: Fields, check: CheckInput): Omit<DefinedCheck, "id"> {
  const intervalMs = definition.durationMs("Interval");
  const headers = check.type === "http" ? headersIn(definition) : [];
  const headerParts = headers.map(([, values]) => values.map((value) => value.split(VALUE_SEPARATOR).length));
  return {
    intervalMs: intervalMs === check["intervalMs"] ? undefined : intervalMs,
    hasDefaultTimeout: !definition.durationMs("Timeout") || undefined,
    forgetMs: definition.durationMs("DeregisterCriticalServiceAfter") || undefined,
    method: check.type === "http" ? undefined : definition.text("Method"),
    skipsVerify: (definition.flag("TLSSkipVerify") && check["verify"] !== false) || undefined,
    headerParts: headerParts.length > 0 ? headerParts : undefined,
  };
}

export function statusIn(fields: Fields): CheckStatus {
  const status = STATUSES.find((one) => one === (fields.text("Status") ?? "critical"));
  if (status === undefined) throw fields.invalid("Status", STATUSES.join(", "));
  return status;
}

function timingOf(fields: Fields) {
  const intervalMs = fields.durationMs("Interval");
  if (!intervalMs) throw fields.invalid("Interval", "a duration such as 10s");
  const fall = fields.number("FailuresBeforeCritical") || 1;
  if ((fields.number("FailuresBeforeWarning") || fall) !== fall)
    throw unsupported(fields.pathOf("FailuresBeforeWarning"));
  return {
    intervalMs: Math.max(intervalMs, INTERVAL_MS_MIN),
    timeoutMs: fields.durationMs("Timeout") || TIMEOUT_MS,
    rise: fields.number("SuccessBeforePassing") || 1,
    fall,
  };
}

function headersIn(fields: Fields): [name: string, values: string[]][] {
  // Drop the header `Connection`, because each check request uses a connection of its own.
  const headers = fields.entries("Header").filter(([name]) => name.toLowerCase() !== "connection");
  return headers.map(([name, given]) => {
    const values: unknown[] = [given].flat();
    if (values.every((value) => typeof value === "string")) return [name, values];
    throw fields.invalid("Header", "lists of texts");
  });
}

function httpTarget(fields: Fields): CheckInput {
  const url = fields.text("HTTP")!;
  const lines = headersIn(fields).map(([name, values]) => `${name}: ${values.join(VALUE_SEPARATOR)}`);
  const serverName = url.startsWith("https:") ? fields.text("TLSServerName") : undefined;
  // The name is also the default for the header `Host`, from which an agent of release 0.6.0 takes the name in the certificate.
  if (serverName !== undefined) lines.unshift(`Host: ${serverName}`);
  return {
    type: "http",
    url,
    tls: serverName,
    expect: "2xx",
    method: fields.text("Method"),
    headers: lines.join("\n") || undefined,
    body: fields.text("Body"),
    redirects: fields.flag("DisableRedirects") ? undefined : REDIRECTS,
    verify: verifyOf(fields),
  };
}

function scriptTarget(argv: readonly string[]): CheckInput {
  return { type: "custom", script: JSON.stringify(argv), result: "exit-code" };
}

function addressOf(fields: Fields, name: string) {
  const [all, ipv6, host, port, service] = /^(?:\[([^\]]+)\]|([^:]*)):(\d+)(?:\/(.*))?$/.exec(fields.text(name)!) ?? [];
  if (all === undefined) throw fields.invalid(name, "host:port");
  return { host: ipv6 || host || "localhost", port: Number(port), service };
}

function tlsOf(fields: Fields, flag: string) {
  return fields.flag(flag) ? { tls: fields.text("TLSServerName") ?? true, verify: verifyOf(fields) } : {};
}

function verifyOf(fields: Fields): false | undefined {
  return fields.flag("TLSSkipVerify") ? false : undefined;
}
