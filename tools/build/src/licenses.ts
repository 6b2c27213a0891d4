import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Returns the name, the version, and the license text of each npm package to which one of the files belongs. */
export function licensesOf(files: readonly string[]): string {
  const folders = files.flatMap((file) => /^.*node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/.exec(file)?.[0] ?? []);
  const notices = [...new Set(folders)].map((folder) => {
    const { name, version, license } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
    const texts = readdirSync(folder).filter((file) => /^(licen[cs]e|notice)/i.test(file));
    return [`${name} ${version} (${license})`, ...texts.map((file) => readFileSync(join(folder, file), "utf8"))];
  });
  const sections = notices.map((parts) => parts.join("\n\n")).sort();
  return ["The files in this folder contain the following packages.", ...sections].join(`\n\n${"-".repeat(80)}\n`);
}
