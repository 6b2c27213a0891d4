/** For each rival, the ratios by their labels. dister wins with a ratio above 1. */
type Ratios = Readonly<Record<string, Readonly<Record<string, number>>>>;

const WIDTH = 720;
const ROW_HEIGHT = 24;
/** Where a ratio of 1 lies, and the length of a factor of 2. The scale is logarithmic, so a loss is as long as an equal win. */
const EVEN_X = 400;
const DOUBLING_WIDTH = 56;
const COLUMN_WIDTH = 120;

/** Draws a bar for each ratio, and below them a table, whose first row has its titles. */
export function chartSvg(caption: string, ratios: Ratios, table: readonly (readonly string[])[]): string {
  const rows = Object.entries(ratios).flatMap(([rival, bars]) => [
    `<text x="16" y="17" font-weight="600">Against ${rival}</text>`,
    ...Object.entries(bars).map(([label, ratio]) => bar(label, ratio)),
  ]);
  rows.push(`<text x="16" y="26" font-size="12" fill="#59636e">${caption} The scale is logarithmic.</text>`);
  rows.push("", ...table.map((cells, at) => tableRow(cells, at === 0 ? 600 : 400)));
  const size = `width="${WIDTH}" height="${(rows.length + 1) * ROW_HEIGHT}"`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" ${size} font-family="system-ui, sans-serif" font-size="14" fill="#1f2328">`,
    `<title>${caption}</title>`,
    `<rect ${size} rx="8" fill="#f6f8fa"/>`,
    ...rows.map((row, at) => `<g transform="translate(0 ${8 + at * ROW_HEIGHT})">${row}</g>`),
    "</svg>\n",
  ].join("\n");
}

function tableRow([label, ...cells]: readonly string[], weight: number): string {
  const texts = cells.map(
    (cell, at) => `<text x="${EVEN_X + at * COLUMN_WIDTH}" y="17" text-anchor="end">${cell}</text>`,
  );
  return `<g font-weight="${weight}"><text x="16" y="17">${label}</text>${texts.join("")}</g>`;
}

function bar(label: string, ratio: number): string {
  const endX = EVEN_X + Math.round(Math.log2(ratio) * DOUBLING_WIDTH);
  const [color, anchor, gap] = ratio >= 1 ? ["#2f6fde", "start", 6] : ["#d9730d", "end", -6];
  return [
    `<text x="28" y="17">${label}</text>`,
    `<path d="M${EVEN_X} 12H${endX}" stroke="${color}" stroke-width="14"/>`,
    `<path d="M${EVEN_X} 0v${ROW_HEIGHT}" stroke="#59636e"/>`,
    `<text x="${endX + gap}" y="17" text-anchor="${anchor}">${ratio.toPrecision(2)}×</text>`,
  ].join("");
}
