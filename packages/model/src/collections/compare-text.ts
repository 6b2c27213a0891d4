/** Compares well-formed text by its UTF-8 bytes, which is the order of its code points. */
export function compareText(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at++) {
    const x = a.charCodeAt(at);
    const y = b.charCodeAt(at);
    if (x !== y) return x >= SURROGATES && y >= SURROGATES ? rankOf(x) - rankOf(y) : x - y;
  }
  return a.length - b.length;
}

const SURROGATES = 0xd800;
const AFTER_SURROGATES = 0xe000;

/** Surrogates are units of the code points above U+FFFF, so they sort after all other units. */
function rankOf(unit: number): number {
  return unit < AFTER_SURROGATES ? unit + 0x10000 : unit;
}
