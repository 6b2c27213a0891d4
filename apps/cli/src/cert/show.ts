import { X509Certificate } from "node:crypto";
import { DisterError, isDisterError } from "@dister/types";
import { readText } from "../files/files.ts";
import type { Reply } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";

/** Shows the first certificate of a file. */
export function showCertificate(path: string, nowMs: number): Reply {
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(readText(path));
  } catch (error) {
    if (isDisterError(error)) throw error;
    throw new DisterError("DISTER_ERR_INVALID", {}, { message: `${path} has no readable certificate` });
  }
  const [validFrom, validTo] = [new Date(certificate.validFrom), new Date(certificate.validTo)];
  const data = {
    subject: certificate.subject.replaceAll("\n", ", "),
    issuer: certificate.issuer.replaceAll("\n", ", "),
    names: certificate.subjectAltName ?? "",
    ca: certificate.ca,
    validFrom: validFrom.toISOString(),
    validTo: validTo.toISOString(),
    valid: validFrom.getTime() <= nowMs && nowMs < validTo.getTime(),
    sha256: certificate.fingerprint256,
  };
  const kind = data.ca ? "CA" : data.names.includes("URI:dister://") ? "node" : "other";
  const state = data.valid ? "valid" : nowMs < validFrom.getTime() ? "not valid yet" : "expired";
  const rows: [string, string][] = [
    ["kind", kind],
    ["subject", data.subject],
    ["issuer", data.issuer],
    ["names", data.names || "none"],
    ["from", data.validFrom],
    ["to", `${data.validTo} (${state})`],
    ["sha256", data.sha256],
  ];
  return { data, text: rows.map(([title, text]) => `${title.padEnd(8)} ${printable(text)}`).join("\n") };
}
