import { largestMib, type SizeResult } from "./report.ts";

const PANELS: readonly { title: string; of: (result: SizeResult) => number }[] = [
  { title: "Three servers, % of a core", of: ({ rest }) => rest.totalPercent },
  { title: "Largest server, MiB", of: ({ rest }) => largestMib(rest) },
  { title: "A change reaches all, ms", of: ({ change }) => change.medianMs },
];
const PANEL_WIDTH = 240;
const [LEFT, RIGHT, TOP, BOTTOM] = [40, 204, 64, 200];

/** Draws a panel for each figure over the number of machines, whose scale is logarithmic. */
export function plotSvg(results: readonly SizeResult[]): string {
  const size = `width="${PANELS.length * PANEL_WIDTH}" height="256"`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" ${size} font-family="system-ui, sans-serif" font-size="12" fill="#1f2328">`,
    "<title>What machines cost their servers</title>",
    `<rect ${size} rx="8" fill="#f6f8fa"/>`,
    ...PANELS.map((one, at) => `<g transform="translate(${at * PANEL_WIDTH} 0)">${panel(one, results)}</g>`),
    '<text x="16" y="244" fill="#59636e">By the number of machines, whose scale is logarithmic.</text>',
    "</svg>\n",
  ].join("\n");
}

function panel({ title, of }: (typeof PANELS)[number], results: readonly SizeResult[]): string {
  const smallest = results[0]!.size;
  const span = Math.log(results.at(-1)!.size / smallest) || 1;
  const top = Math.max(1, ...results.map(of));
  const points = results.map((result) => ({
    x: Math.round(LEFT + ((RIGHT - LEFT) * Math.log(result.size / smallest)) / span),
    y: Math.round(BOTTOM - ((BOTTOM - TOP) * of(result)) / top),
    result,
  }));
  const line = points.map(({ x, y }) => `${x} ${y}`).join(" ");
  const label = (value: number): string => Math.round(value).toLocaleString("en-US");
  return [
    `<text x="16" y="28" font-size="14" font-weight="600">${title}</text>`,
    `<path d="M16 ${BOTTOM}H${PANEL_WIDTH - 16}" stroke="#59636e"/>`,
    `<path d="M${line}" fill="none" stroke="#2f6fde" stroke-width="2"/>`,
    ...points.flatMap(({ x, y, result }) => [
      `<circle cx="${x}" cy="${y}" r="3" fill="#2f6fde"/>`,
      `<text x="${x}" y="${y - 9}" text-anchor="middle">${label(of(result))}</text>`,
      `<text x="${x}" y="${BOTTOM + 18}" text-anchor="middle" font-size="11" fill="#59636e">${label(result.size)}</text>`,
    ]),
  ].join("");
}
