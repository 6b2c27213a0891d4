// The `Definition` of a check of `catalog/register`, which Terraform reads back and compares. It is derived from the check, so
// that the secrets are stored only there.

import { redactField } from "@dister/model/services";
import type { CheckConfig, DefinedCheck } from "@dister/types/internal";
import { writtenAddress } from "@dister/types/internal/addresses";
import { durationText } from "../base/duration.ts";

/** Joins the values of a header in a check. */
export const VALUE_SEPARATOR = ", ";
const LOGIN_LINE = /^authorization: Basic (.*)$/i;

/** @param showsSecrets - if false, the result has no headers, no body, and no login, and stars for the query of its URL. */
export function viewDefinition(check: CheckConfig, defined: DefinedCheck, showsSecrets: boolean): object {
  const { intervalMs = check.intervalMs, forgetMs, method = check.method, skipsVerify } = defined;
  return {
    ...targetOf(check),
    ...(showsSecrets && check.type === "http" && secretsOf(check, defined)),
    Method: method,
    TLSServerName: typeof check.tls === "string" ? check.tls : undefined,
    TLSSkipVerify: skipsVerify || check.verify === false || undefined,
    Interval: durationText(intervalMs ?? 0),
    Timeout: durationText(defined.hasDefaultTimeout ? 0 : (check.timeoutMs ?? 0)),
    DeregisterCriticalServiceAfter: durationText(forgetMs ?? 0),
  };
}

function targetOf({ type, url, redirects, host = "", port = 0, service, tls }: CheckConfig): object {
  if (type === "http") return { HTTP: redactField("url", url), DisableRedirects: !redirects || undefined };
  const address = writtenAddress(host, port);
  const usesTls = Boolean(tls) || undefined;
  if (type === "tcp") return { TCP: address, TCPUseTLS: usesTls };
  if (type === "grpc") return { GRPC: service === undefined ? address : `${address}/${service}`, GRPCUseTLS: usesTls };
  return {};
}

function secretsOf({ url = "", headers = "", body }: CheckConfig, { headerParts = [] }: DefinedCheck): object {
  const lines = headers.split("\n").filter((line) => line !== "");
  // The lines before those of `Header` come from the login in the URL and from `TLSServerName`.
  const given = lines.splice(Math.max(0, lines.length - headerParts.length));
  const login = lines.map((line) => LOGIN_LINE.exec(line)?.[1]).find(Boolean);
  const entries = given.map((line, at) => headerOf(line, headerParts[at]!));
  return {
    HTTP: login === undefined ? url : withLogin(url, Buffer.from(login, "base64").toString()),
    Header: entries.length > 0 ? Object.fromEntries(entries) : undefined,
    Body: body,
  };
}

function headerOf(line: string, partCounts: readonly number[]): [name: string, values: string[]] {
  const [name = ""] = line.split(":", 1);
  const parts = line.slice(`${name}: `.length).split(VALUE_SEPARATOR);
  return [name, partCounts.map((count) => parts.splice(0, count).join(VALUE_SEPARATOR))];
}

function withLogin(text: string, login: string): string {
  const url = URL.parse(text);
  if (url === null) return text;
  const [user = "", ...password] = login.replaceAll("%", "%25").split(":");
  url.username = user;
  url.password = password.join(":");
  return url.href;
}
