const LABEL = "[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?";
const DNS_NAME = new RegExp(`^${LABEL}(\\.${LABEL})*$`);

/** Whether a text has the syntax that a certificate requires of a host name (RFC 5280 §4.2.1.6). */
export function isDnsName(text: string): boolean {
  return text.length <= 253 && DNS_NAME.test(text);
}
