// Turns the path of a request into the name of its route. The rules have no memory, so all machines arrive at the same names.
// Names leave the machine. In doubt, a segment therefore counts as variable, which at worst puts two routes into one row.

import { ALL_ROUTES } from "../core/counts.ts";

const METHODS = new Set(["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"]);
const SEGMENTS_MAX = 6;
const NAME_CHARS_MAX = 24;
/** Only this many characters of a path are examined. */
const PATH_CHARS_MAX = 512;

/** The end of the path of a script, style, font, or image, whose name may contain a hash of its content or of its build. */
const ASSET_END = /\.(?:m?js|css|map|wasm|woff2?|[ot]tf|eot|svg|png|jpe?g|gif|webp|avif|ico|mp[34]|webm)$/i;
/** JSON usually comes from an API, so it counts as an asset only in the directory of a framework, such as `/_next/`. */
const FRAMEWORK_DIRECTORY = /^\/_\w+\//;
/** An ending that names a format or a script, and is kept in the name of a route. */
const FORMAT_END = /\.(?:json|xml|html?|php|aspx?|jsp|atom|rss|csv|pdf|txt|ics|js)$/;
/** Up to three words of letters, such as `cart`, `password-reset`, `getUser`, or `post.byId`. Three hyphenated words are a slug. */
const WORDS = /^[._]?[A-Za-z][a-z]+(?:-[a-z]{2,}|(?:[_.][a-z]{2,}|[A-Z][a-z]{2,}|Id){0,2})$/;
const WORD_BREAK = /[-_.]|(?=[A-Z])/;
/** Random letters soon have such a run, and words rarely do. No usual word has 16 letters, and most tokens have. */
const UNSPEAKABLE = /[b-df-hj-np-tv-xz]{6}|[jv][b-df-hj-np-tv-xz]|q[b-df-hjkmnp-tv-xz]|[A-Za-z][a-z]{15}/;
/** The name of a collection, such as `reviews` or `line_items`. */
const PLURAL = /^[a-z_]{2,}[b-hk-rtwy]s$/;
const LANGUAGE = /^[a-z]{2}(?:[-_][A-Za-z]{2,4})?$/;
const API_VERSION = /^v\d{1,2}$/;

/** Segments that are followed by a further name. After any other name comes an id, as in `/products/ID/reviews`. */
const NAMESPACES = new Set(
  `- api rest rpc trpc admin wp-admin wp-json wp _next auth oauth oauth2 account my me settings dashboard internal
  .well-known checkout cart`.split(/\s+/),
);
/** Words that are names even in the place of an id. */
const KNOWN_WORDS = new Set(
  `new edit change create update delete add remove list search index show export import upload download preview confirm
  cancel pay verify login logout signin signout sign_in sign_out sign_up signup register callback password reset profile
  password_reset status me cart checkout products orders issues comments static blog user -`.split(/\s+/),
);

/**
 * What a segment probably is, judging by the segments before it.
 * - `first`: a name. But sites also put user names and slugs there.
 * - `name`: a name, because it follows a namespace.
 * - `id`: an id, because it follows a name.
 * - `part`: it follows the id of something, and is a collection in that thing, or else a slug or a token.
 * - `rest`: a further piece of a date, of the name of a repository, or of the path of a file.
 */
type Place = "first" | "name" | "id" | "part" | "rest";

/** Returns the path of a request's target, without its query. */
export function pathOf(target: string): string {
  const start = target.startsWith("/") ? 0 : target.indexOf("/", target.indexOf("//") + 2);
  const end = target.indexOf("?");
  return start < 0 || (end >= 0 && end < start) ? "/" : target.slice(start, end < 0 ? undefined : end);
}

export function isAssetPath(path: string): boolean {
  return ASSET_END.test(path) || (path.endsWith(".json") && FRAMEWORK_DIRECTORY.test(path));
}

/** Returns a name such as `GET /products/*` or `GET /assets/*.js`. It shares no memory with its arguments. */
export function routeName(method: string, path: string): string {
  const segments = path.slice(0, PATH_CHARS_MAX).split("/").filter(Boolean);
  const isAsset = (method === "GET" || method === "HEAD") && isAssetPath(path);
  const names = isAsset ? assetNames(segments, path) : segmentNames(segments.slice(0, SEGMENTS_MAX));
  return [METHODS.has(method) ? method : "OTHER", " /", names.join("/")].join("");
}

/** Returns the route with its first name replaced too, which is where user names and slugs can be left. Undefined without a name. */
export function coarserRoute(route: string): string | undefined {
  const parts = route.split("/");
  const at = parts.findIndex((part, index) => index > 0 && part !== "" && !part.startsWith("*") && !isNamespace(part));
  return at < 0 ? undefined : parts.with(at, "*").join("/");
}

/** Returns the route that a person means by `POST /checkout` or `/products/12`. Without a method, the result starts with its path. */
export function expectedRoute(given: string): string {
  const [, method = "", target = ""] = /^(?:([A-Za-z]+) +)?(.*)$/s.exec(given.trim())!;
  const path = pathOf(target.startsWith("/") || target.includes("//") ? target : `/${target}`);
  const name = path.includes("*") ? path : routeName(method.toUpperCase() || "GET", path).split(" ")[1]!;
  return method === "" ? name : `${method.toUpperCase()} ${name}`;
}

/** @param expected - results of {@link expectedRoute}. */
export function isExpected(route: string, expected: readonly string[]): boolean {
  return route !== ALL_ROUTES && expected.some((one) => route === one || route.endsWith(` ${one}`));
}

function assetNames(segments: readonly string[], path: string): string[] {
  const file = `*${path.slice(path.lastIndexOf(".")).toLowerCase()}`;
  return segments.length > 1 && isName(segments[0]!, "first", segments.length) ? [segments[0]!, file] : [file];
}

function segmentNames(segments: readonly string[]): string[] {
  const names: string[] = [];
  let place: Place = "first";
  for (const [index, segment] of segments.entries()) {
    const format = FORMAT_END.exec(segment)?.[0] ?? "";
    const stem = segment.slice(0, segment.length - format.length);
    if (place === "part" && isFileFormat(format)) place = "rest";
    if (index === 0 && LANGUAGE.test(segment) && !isNamespace(segment)) names.push("*");
    else if (isName(stem, place, format === ".php" ? 1 : segments.length - index)) {
      names.push(stem + format);
      place = placeAfterName(stem, format);
    } else {
      // Paths of files have any depth, and would otherwise get a row for each.
      if (place !== "rest" || !names.at(-2)?.startsWith("*")) names.push(`*${format}`);
      place = placeAfterValue(place);
    }
  }
  return names;
}

/** Whether an ending marks somebody's file, whose name can look like a collection. */
function isFileFormat(format: string): boolean {
  return format !== "" && format !== ".json";
}

function placeAfterName(stem: string, format: string): Place {
  // A script in front, as in `/index.php/login`, is followed by a path of its own.
  if (format === ".php") return "first";
  return isNamespace(stem) ? "name" : "id";
}

function placeAfterValue(place: Place): Place {
  return place === "id" ? "part" : "rest";
}

/** @param leftCount - the number of segments from this one on. */
function isName(stem: string, place: Place, leftCount: number): boolean {
  if (KNOWN_WORDS.has(stem.toLowerCase())) return true;
  if (place === "id" || place === "rest") return false;
  if (place === "part") return PLURAL.test(stem) && isSpeakable(stem);
  // A single letter abbreviates a collection, as in `/u/alice`.
  if (isNamespace(stem) || (leftCount > 1 && /^[a-z]$/.test(stem))) return true;
  if (!isSpeakable(stem)) return false;
  if (place === "name") return true;
  // `hello-world` and `john.smith` are no names, but `password-reset` is. Neither is `alice` in `/alice/project/issues`.
  const words = stem.split(WORD_BREAK).filter(Boolean);
  if (words.length > 1) return words.some((word) => isNamespace(word) || KNOWN_WORDS.has(word.toLowerCase()));
  return leftCount <= 2 || PLURAL.test(stem);
}

function isNamespace(segment: string): boolean {
  return NAMESPACES.has(segment.toLowerCase()) || API_VERSION.test(segment);
}

function isSpeakable(segment: string): boolean {
  return segment.length <= NAME_CHARS_MAX && WORDS.test(segment) && !UNSPEAKABLE.test(segment);
}
