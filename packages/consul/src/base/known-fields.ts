// The fields that a registration can contain. Any other field is refused, so that nothing is dropped silently.

import { unsupported } from "./errors.ts";
import type { Fields } from "./fields.ts";

/** Fields of replies, which are accepted and ignored, because programs send back what they have read. */
const OF_REPLIES = ["CreateIndex", "ModifyIndex", "ContentHash", "Datacenter", "Namespace", "Partition", "Token"];

/** The fields that say what a check probes, and how often. */
const OF_PROBES = [
  "HTTP",
  "Method",
  "Header",
  "Body",
  "DisableRedirects",
  "TCP",
  "TCPUseTLS",
  "GRPC",
  "GRPCUseTLS",
  "TLSServerName",
  "TLSSkipVerify",
  "Interval",
  "Timeout",
  "DeregisterCriticalServiceAfter",
];

const KNOWN = {
  node: [
    "ID",
    "Node",
    "Address",
    "TaggedAddresses",
    "NodeMeta",
    "SkipNodeUpdate",
    "WriteRequest",
    "Service",
    "Check",
    "Checks",
  ],
  service: [
    "ID",
    "Name",
    "Service",
    "Tags",
    "Address",
    "TaggedAddresses",
    "Port",
    "Meta",
    "Weights",
    "EnableTagOverride",
    "Check",
    "Checks",
    "Proxy",
    "Connect",
  ],
  weights: ["Passing", "Warning"],
  address: ["Address", "Port"],
  definition: OF_PROBES,
  check: [
    ...OF_PROBES,
    "ID",
    "CheckID",
    "Name",
    "Notes",
    "Status",
    "Output",
    "OutputMaxSize",
    "Type",
    "Definition",
    "Node",
    "ServiceID",
    "ServiceName",
    "ServiceTags",
    "TTL",
    "Args",
    "ScriptArgs",
    "Script",
    "Shell",
    "SuccessBeforePassing",
    "FailuresBeforeWarning",
    "FailuresBeforeCritical",
  ],
};

/** @throws ConsulError if the object or one of its checks contains a field that dister would not store. */
export function assertKnownFields(fields: Fields, kind: keyof typeof KNOWN): void {
  const other = fields.otherThan([...KNOWN[kind], ...OF_REPLIES]);
  if (other !== undefined) throw unsupported(fields.pathOf(other));
  for (const name of ["Namespace", "Partition"]) assertDefaultScope(fields.pathOf(name), fields.text(name));
  for (const check of [...fields.objects("Check"), ...fields.objects("Checks")]) assertKnownFields(check, "check");
}

/** @throws ConsulError for a namespace or a partition other than the default, because all of them would share the same names. */
export function assertDefaultScope(field: string, value: string | readonly string[] | undefined): void {
  if (value === undefined) return;
  if ((typeof value === "string" ? [value] : value).some((name) => name !== "" && name !== "default"))
    throw unsupported(field, "dister has neither namespaces nor partitions, so leave it out");
}
