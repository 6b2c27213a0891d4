const LINES = [
  { label: "dister, largest server", style: 'stroke="#2f6fde"' },
  { label: "dister, client node", style: 'stroke="#2f6fde" stroke-dasharray="5 3"' },
  { label: "Consul, largest server", style: 'stroke="#d9730d"' },
  { label: "Consul, client agent", style: 'stroke="#d9730d" stroke-dasharray="5 3"' },
];
const [LEFT, RIGHT, TOP, BOTTOM] = [76, 684, 56, 290];
const GRID_MIB = 50;
const GRID_MINUTES = 10;

/** Draws memory over time. @param samples - for each minute, the MiB in the order of `LINES`. */
export function plotSvg(samples: readonly (readonly number[])[]): string {
  const minutes = samples.length - 1;
  const topMib = GRID_MIB * Math.ceil(Math.max(...samples.flat()) / GRID_MIB);
  const x = (minute: number): number => Math.round(LEFT + ((RIGHT - LEFT) * minute) / minutes);
  const y = (mib: number): number => Math.round(BOTTOM - ((BOTTOM - TOP) * mib) / topMib);
  const parts = [
    '<svg xmlns="http://www.w3.org/2000/svg" width="720" height="324" font-family="system-ui, sans-serif" font-size="12" fill="#1f2328">',
    "<title>Resident memory under light work</title>",
    '<rect width="720" height="324" rx="8" fill="#f6f8fa"/>',
  ];
  for (let mib = 0; mib <= topMib; mib += GRID_MIB) {
    parts.push(`<path d="M${LEFT} ${y(mib)}H${RIGHT}" stroke="#d1d9e0"/>`);
    parts.push(`<text x="${LEFT - 8}" y="${y(mib) + 4}" text-anchor="end">${mib} MiB</text>`);
  }
  for (let minute = 0; minute <= minutes; minute += GRID_MINUTES)
    parts.push(`<text x="${x(minute)}" y="${BOTTOM + 20}" text-anchor="middle">${minute} min</text>`);
  for (const [at, { label, style }] of LINES.slice(0, samples[0]!.length).entries()) {
    const points = samples.map((sample, minute) => `${x(minute)} ${y(sample[at]!)}`);
    const legendX = 16 + at * 176;
    parts.push(`<path d="M${legendX} 24h21M${points.join(" ")}" fill="none" stroke-width="2" ${style}/>`);
    parts.push(`<text x="${legendX + 27}" y="28">${label}</text>`);
  }
  return `${parts.join("\n")}\n</svg>\n`;
}
