// Lists the entries of the packages that users may import. The API reports and the site's reference both cover exactly these.

import { readFileSync } from "node:fs";
import { join } from "node:path";

export const ROOT = join(import.meta.dirname, "../../..");

const PUBLIC_PACKAGES = [
  "packages/types",
  "packages/raft",
  "packages/log",
  "packages/wire",
  "packages/store",
  "packages/balance",
  "packages/health",
  "packages/client",
  "packages/server",
  "packages/testing",
  "apps/daemon",
];

export interface Entry {
  /** What a user imports, such as `@dister/types/system`. */
  readonly specifier: string;
  readonly directory: string;
  readonly sourceFile: string;
  readonly typesFile: string;
  /** The committed report, such as `types-system.api.md`, as an absolute path. */
  readonly reportFile: string;
}

interface Manifest {
  readonly name: string;
  readonly exports: Record<string, string | { readonly types: string; readonly "@dister/source": string }>;
}

export function publicEntries(): Entry[] {
  return PUBLIC_PACKAGES.flatMap((path) => entriesOf(join(ROOT, path)));
}

function entriesOf(directory: string): Entry[] {
  const { name, exports }: Manifest = JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
  return Object.entries(exports).flatMap(([path, target]) => {
    if (typeof target === "string" || path.startsWith("./internal")) return [];
    const specifier = name + path.slice(1);
    const reportFile = join(ROOT, "tools/docs/test/api-reports", `${specifier.split("/").slice(1).join("-")}.api.md`);
    const sourceFile = join(directory, target["@dister/source"]);
    return { specifier, directory, sourceFile, typesFile: join(directory, target.types), reportFile };
  });
}
