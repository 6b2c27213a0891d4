/** Replaces a secret in replies. */
export const REDACTED = "******";
