// Writes all packages as they would be published into the directory `tarballs`: `npm run tarballs`.
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pack, ROOT, stage } from "./staged.ts";

const { repository = "https://example.invalid/dister" } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
const into = join(ROOT, "tarballs");
const work = mkdtempSync(join(tmpdir(), "dister-tarballs-"));
try {
  console.log("packing the packages");
  const packages = await stage(work, repository);
  rmSync(into, { recursive: true, force: true });
  mkdirSync(into);
  await pack(packages, into);
  console.log(`${packages.length} packages are in ${into}`);
} finally {
  rmSync(work, { recursive: true });
}
