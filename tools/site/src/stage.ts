// Collects the input of VitePress. The pages keep their directories, so the relative paths of their images stay valid.

import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { writeApiReference } from "./api-reference.ts";
import { pageOf, ROOT, STAGE_DIRECTORY, WRITTEN_PAGES } from "./pages.ts";

const copy = (from: string, to: string): void =>
  cpSync(join(ROOT, from), join(STAGE_DIRECTORY, to), { recursive: true });

rmSync(STAGE_DIRECTORY, { recursive: true, force: true });
for (const file of WRITTEN_PAGES) copy(file, pageOf(file)!);
copy("docs/images", "docs/images");
copy("apps/console/src/icon.svg", "public/icon.svg");
await writeApiReference();
