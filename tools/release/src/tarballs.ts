// Writes all packages as they would be published into the folder `tarballs`: `pnpm tarballs`.
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { addTypes, pack, ROOT, stage } from "./staged.ts";

const { repository = "https://example.invalid/dister" } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
const into = join(ROOT, "tarballs");
const work = mkdtempSync(join(tmpdir(), "dister-tarballs-"));
try {
  const packages = await stage(work, repository);
  await addTypes(packages);
  rmSync(into, { recursive: true, force: true });
  mkdirSync(into);
  await pack(packages, into);
  console.log(`in your project: npm install ${into}/*.tgz`);
} finally {
  rmSync(work, { recursive: true });
}
