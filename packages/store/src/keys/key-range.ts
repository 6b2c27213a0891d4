import { compareText } from "@dister/model/collections";
import { RESERVED_PREFIX, skipsReservedKeys } from "@dister/model/keys";

/**
 * A range of sorted keys. It starts at `from`, or after `from` if `exclusive` is true. It ends before `to`, or has no upper bound
 * if `to` is undefined.
 */
export interface KeyRange {
  readonly from: string;
  readonly exclusive: boolean;
  readonly to: string | undefined;
}

/** Returns the range of keys with `prefix` that sort after `after`. Both must be well-formed. */
export function rangeOf(prefix: string, after: string): KeyRange {
  const isExclusive = compareText(after, prefix) >= 0;
  return { from: isExclusive ? after : prefix, exclusive: isExclusive, to: afterPrefix(prefix) };
}

/** Like {@link rangeOf}, but leaves out the reserved keys unless the prefix names them. The ranges are sorted. */
export function listedRanges(prefix: string, after: string): KeyRange[] {
  const whole = rangeOf(prefix, after);
  const reservedEnd = afterPrefix(RESERVED_PREFIX)!;
  if (!skipsReservedKeys(prefix) || compareText(whole.from, reservedEnd) >= 0) return [whole];
  const behind = { from: reservedEnd, exclusive: false, to: whole.to };
  return compareText(whole.from, RESERVED_PREFIX) < 0 ? [{ ...whole, to: RESERVED_PREFIX }, behind] : [behind];
}

/** Returns the first text after all texts with the prefix; undefined if there is none. */
function afterPrefix(prefix: string): string | undefined {
  const points = Array.from(prefix, (point) => point.codePointAt(0)!);
  for (let last = points.pop(); last !== undefined; last = points.pop()) {
    if (last === 0x10ffff) continue;
    // Skip the surrogates, which are not valid in text.
    return String.fromCodePoint(...points, last === 0xd7ff ? 0xe000 : last + 1);
  }
  return undefined;
}
