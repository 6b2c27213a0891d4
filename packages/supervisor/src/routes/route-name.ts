// The default rule for the name of a route, where no pattern matches. It has no memory, so all machines arrive at the same names.
// Names leave the machine. In doubt, a segment therefore counts as variable, which at worst puts two routes into one row.

/** The methods in the names of routes. `OTHER` stands for all that are not listed. */
export const METHODS = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "OTHER"];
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
/** One or two words in any script, such as `bestätigen` or `корзина`. No usual encoding of tokens has letters beyond ASCII. */
const UNICODE_WORDS = /^[\p{L}\p{M}]{1,15}(?:[-_][\p{L}\p{M}]{1,15})?$/u;
const NON_ASCII = /[^ -~]/;
/** A word that is too short for a token, such as `refund`. Tokens often follow an id, as in `/reset/12/TOKEN`. */
const SHORT_WORD = /^[a-z]{2,7}$/;
/** A number or a UUID, which is an id in every language. */
const PLAIN_ID = /^(?:\d+|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})$/i;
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
 * - `action`: it follows the number or the UUID of something, and is a name such as `refund`, or else a slug or a token.
 * - `part`: it follows any other id of something, and is a collection in that thing, or else a slug or a token.
 * - `rest`: a further piece of a date, of the name of a repository, or of the path of a file.
 */
type Place = "first" | "name" | "id" | "action" | "part" | "rest";

/** Returns the path of a request's target, without its query. */
export function pathOf(target: string): string {
  const start = target.startsWith("/") ? 0 : target.indexOf("/", target.indexOf("//") + 2);
  const end = target.indexOf("?");
  return start < 0 || (end >= 0 && end < start) ? "/" : target.slice(start, end < 0 ? undefined : end);
}

export function isAssetPath(path: string): boolean {
  return ASSET_END.test(path) || (path.endsWith(".json") && FRAMEWORK_DIRECTORY.test(path));
}

/** Returns the part of a path that is examined, with its escapes decoded. `%2F` stays, and so does a path with an invalid escape. */
export function decodedPath(path: string): string {
  const start = path.slice(0, PATH_CHARS_MAX);
  try {
    return start.includes("%") ? decodeURI(start) : start;
  } catch {
    return start;
  }
}

export function methodName(method: string): string {
  return METHODS.find((known) => known === method) ?? "OTHER";
}

/** Returns a name such as `GET /products/*` or `GET /assets/*.js`. It shares no memory with its arguments. */
export function routeName(method: string, path: string): string {
  const segments = decodedPath(path).split("/").filter(Boolean);
  const isAsset = (method === "GET" || method === "HEAD") && isAssetPath(path);
  const names = isAsset ? assetNames(segments, path) : segmentNames(segments.slice(0, SEGMENTS_MAX));
  return [methodName(method), " /", names.join("/")].join("");
}

/**
 * Returns the route without the name that is most likely a slug or a user's name: an unusual word after an id, or else the first
 * name. Undefined without a name.
 */
export function coarserRoute(route: string): string | undefined {
  const parts = route.split("/");
  const first = parts.findIndex((part, index) => index > 0 && isReplaceable(part));
  if (first < 0) return undefined;
  const slug = parts.findIndex((part, index) => parts[index - 1] === "*" && isReplaceable(part) && !isUsual(part));
  return parts.with(slug < 0 ? first : slug, "*").join("/");
}

function isReplaceable(part: string): boolean {
  return part !== "" && !part.startsWith("*") && !isNamespace(part);
}

function isUsual(name: string): boolean {
  return KNOWN_WORDS.has(name.toLowerCase()) || PLURAL.test(name);
}

function assetNames(segments: readonly string[], path: string): string[] {
  const file = `*${path.slice(path.lastIndexOf(".")).toLowerCase()}`;
  return segments.length > 1 && isName(segments[0]!, "first", segments.slice(1)) ? [segments[0]!, file] : [file];
}

function segmentNames(segments: readonly string[]): string[] {
  const names: string[] = [];
  let place: Place = "first";
  for (const [index, segment] of segments.entries()) {
    const format = FORMAT_END.exec(segment)?.[0] ?? "";
    const stem = segment.slice(0, segment.length - format.length);
    place = placeWithFormat(place, format);
    if (index === 0 && LANGUAGE.test(segment) && !isNamespace(segment)) names.push("*");
    else if (isName(stem, place, format === ".php" ? [] : segments.slice(index + 1))) {
      names.push(stem + format);
      place = placeAfterName(stem, format);
    } else {
      // Paths of files have any depth, and would otherwise get a row for each.
      if (place !== "rest" || !names.at(-2)?.startsWith("*")) names.push(`*${format}`);
      place = placeAfterValue(place, stem);
    }
  }
  return names;
}

/** After an id, any ending but `.json` marks somebody's file, whose name can look like a collection or an action. */
function placeWithFormat(place: Place, format: string): Place {
  const isFile = format !== "" && format !== ".json";
  return isFile && (place === "action" || place === "part") ? "rest" : place;
}

function placeAfterName(stem: string, format: string): Place {
  // A script in front, as in `/index.php/login`, is followed by a path of its own.
  if (format === ".php") return "first";
  return isNamespace(stem) ? "name" : "id";
}

function placeAfterValue(place: Place, value: string): Place {
  if (place !== "id") return "rest";
  return PLAIN_ID.test(value) ? "action" : "part";
}

/** @param following - the segments after this one. */
function isName(stem: string, place: Place, following: readonly string[]): boolean {
  if (KNOWN_WORDS.has(stem.toLowerCase())) return true;
  if (place === "id" || place === "rest") return false;
  if (place === "part") return PLURAL.test(stem) && isSpeakable(stem);
  if (place === "action") return (PLURAL.test(stem) || isAction(stem)) && isSpeakable(stem);
  // A single letter abbreviates a collection, as in `/u/alice`.
  if (isNamespace(stem) || (following.length > 0 && /^[a-z]$/.test(stem))) return true;
  return isSpeakable(stem) && (place === "name" || isFirstName(stem, following));
}

/** A hyphen marks a slug, as in `/products/12/blue-shirt`. */
function isAction(stem: string): boolean {
  return NON_ASCII.test(stem) ? !stem.includes("-") : SHORT_WORD.test(stem);
}

/** `place-order` and `resetPassword` are names. `john.smith` is none, and neither is `alice` in `/alice/project/issues`. */
function isFirstName(stem: string, following: readonly string[]): boolean {
  const words = stem.split(WORD_BREAK).filter(Boolean);
  if (words.length > 1) {
    if (words.some((word) => isNamespace(word) || KNOWN_WORDS.has(word.toLowerCase()))) return true;
    if (/[.A-Z]/.test(stem)) return false;
  }
  return following.length <= 1 || PLAIN_ID.test(following[0]!) || PLURAL.test(stem);
}

function isNamespace(segment: string): boolean {
  return NAMESPACES.has(segment.toLowerCase()) || API_VERSION.test(segment);
}

function isSpeakable(segment: string): boolean {
  if (segment.length > NAME_CHARS_MAX) return false;
  return NON_ASCII.test(segment) ? UNICODE_WORDS.test(segment) : WORDS.test(segment) && !UNSPEAKABLE.test(segment);
}
