// The syntax of the setting `routes`. It is the part of path-to-regexp's syntax that is always matched in linear time: a segment has
// at most one parameter, and only the last segment can be a wildcard.

/** With its method, the name of such a route still fits into a report. */
const PATTERN_CHARS_MAX = 190;
const METHOD = /^(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) /;
/** Text, a parameter, or both, such as `orders`, `:id`, `@:user`, or `:id.json`. */
const SEGMENT = /^[\p{L}\p{M}\p{N}_.~@$,;=-]*(?::[A-Za-z_]\w*(?:\.[\w.]+)?)?$/u;
const WILDCARD = /^\*[A-Za-z_]\w*$/;

/** Whether a text is a pattern such as `POST /orders/:id/refund` or `/files/*path`. */
export function isRoutePattern(text: string): boolean {
  const path = text.replace(METHOD, "");
  if (text.length > PATTERN_CHARS_MAX || !path.startsWith("/") || path.includes("//")) return false;
  const segments = path.split("/");
  if (WILDCARD.test(segments.at(-1)!)) segments.pop();
  return segments.every((segment) => SEGMENT.test(segment));
}
