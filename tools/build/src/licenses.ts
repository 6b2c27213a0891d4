// What a bundle contains of other people's code, as a list for tools and as license texts.

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** An npm package in a bundle, as a component of CycloneDX 1.6. */
interface Component {
  readonly type: "library";
  readonly name: string;
  readonly version: string;
  readonly purl: string;
  readonly licenses: readonly { readonly expression: string }[];
}

/** The line between two licenses. */
export const SEPARATOR: string = `\n\n${"-".repeat(80)}\n`;

/** The name of the list, in the format CycloneDX. */
export const SBOM_FILE = "sbom.cdx.json";

/**
 * Writes `LICENSES.txt` and the list for the npm packages to which some files belong.
 * @param contained - the list of another bundle that is copied into this directory.
 */
export function writeLicenses(outDir: string, files: readonly string[], contained?: string): void {
  const found = files.flatMap((file) => /^.*node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/.exec(file)?.[0] ?? []);
  const directories = [...new Set(found)];
  const notices = directories.map(noticeOf).sort();
  const title = "These files contain the following packages.";
  writeFileSync(join(outDir, "LICENSES.txt"), [title, ...notices].join(SEPARATOR));

  const others: Component[] = contained === undefined ? [] : readJson(contained).components;
  const byPurl = new Map([...directories.map(componentOf), ...others].map((component) => [component.purl, component]));
  const components = [...byPurl.keys()].sort().map((purl) => byPurl.get(purl));
  const sbom = { bomFormat: "CycloneDX", specVersion: "1.6", version: 1, components };
  writeFileSync(join(outDir, SBOM_FILE), JSON.stringify(sbom, undefined, 2));
}

function componentOf(directory: string): Component {
  const { name, version, license } = readJson(join(directory, "package.json"));
  const purl = `pkg:npm/${name.replace("@", "%40")}@${version}`;
  return { type: "library", name, version, purl, licenses: [{ expression: license }] };
}

function noticeOf(directory: string): string {
  const { name, version, license } = readJson(join(directory, "package.json"));
  const read = (pattern: RegExp): string[] =>
    readdirSync(directory).flatMap((file) => (pattern.test(file) ? readFileSync(join(directory, file), "utf8") : []));
  const texts = read(/^(licen[cs]e|notice)/i);
  // A few packages have their license only at the end of their README.
  const fromReadme = () => read(/^readme/i).flatMap((text) => /^#+ *licen[cs]e.*/ims.exec(text)?.[0] ?? []);
  return [`${name} ${version} (${license})`, ...(texts.length > 0 ? texts : fromReadme())].join("\n\n");
}

function readJson(path: string) {
  return JSON.parse(readFileSync(path, "utf8"));
}
