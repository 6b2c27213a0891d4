import { largestMib, type SizeResult } from "./report.ts";

const PANELS: readonly { title: string; of: (result: SizeResult) => number }[] = [
  { title: "Three servers, % of a core", of: ({ rest }) => rest.totalPercent },
  { title: "Largest server, MiB", of: ({ rest }) => largestMib(rest) },
  { title: "A change reaches all, ms", of: ({ change }) => change.medianMs },
];
const PANEL_WIDTH = 240;
const [LEFT, RIGHT, TOP, BOTTOM] = [24, 212, 64, 200];
/** The least distance between two points that have labels. */
const LABEL_WIDTH = 36;

/** Draws a panel for each figure over the number of machines. */
export function plotSvg(results: readonly SizeResult[]): string {
  const size = `width="${PANELS.length * PANEL_WIDTH}" height="256"`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" ${size} font-family="system-ui, sans-serif" font-size="12" fill="#1f2328">`,
    "<title>What machines cost their servers</title>",
    `<rect ${size} rx="8" fill="#f6f8fa"/>`,
    ...PANELS.map((one, at) => `<g transform="translate(${at * PANEL_WIDTH} 0)">${panel(one, results)}</g>`),
    '<text x="16" y="244" fill="#59636e">By the number of machines.</text>',
    "</svg>\n",
  ].join("\n");
}

function panel({ title, of }: (typeof PANELS)[number], results: readonly SizeResult[]): string {
  const largest = results.at(-1)!.size;
  const top = Math.max(1, ...results.map(of));
  const points = results.map((result) => ({
    x: Math.round(LEFT + ((RIGHT - LEFT) * result.size) / largest),
    y: Math.round(BOTTOM - ((BOTTOM - TOP) * of(result)) / top),
    result,
  }));
  const labeled = points.filter(({ x }, at) => at === 0 || x - points[0]!.x >= LABEL_WIDTH);
  const line = points.map(({ x, y }) => `${x} ${y}`).join(" ");
  const label = (value: number): string => Math.round(value).toLocaleString("en-US");
  return [
    `<text x="16" y="28" font-size="14" font-weight="600">${title}</text>`,
    `<path d="M16 ${BOTTOM}H${PANEL_WIDTH - 16}" stroke="#59636e"/>`,
    `<path d="M${line}" fill="none" stroke="#2f6fde" stroke-width="2"/>`,
    ...points.map(({ x, y }) => `<circle cx="${x}" cy="${y}" r="3" fill="#2f6fde"/>`),
    ...labeled.flatMap(({ x, y, result }) => [
      `<text x="${x + 4}" y="${y - 9}" text-anchor="end">${label(of(result))}</text>`,
      `<text x="${x}" y="${BOTTOM + 18}" text-anchor="middle" font-size="11" fill="#59636e">${label(result.size)}</text>`,
    ]),
  ].join("");
}
