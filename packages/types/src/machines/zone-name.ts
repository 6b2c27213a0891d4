/** What the name of a zone consists of, for error messages. */
export const ZONE_NAME_RULE = "a name of up to 63 letters, digits, and _ . : -, which starts with a letter or a digit";

export function isZoneName(text: string): boolean {
  return /^[a-z\d][\w.:-]{0,62}$/i.test(text);
}
