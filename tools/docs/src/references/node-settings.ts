import { configKeys } from "../../../../apps/daemon/src/config/help.ts";
import { code, prose, table } from "./markdown.ts";
import type { Regions } from "./regions.ts";

/** Returns a table for the top-level keys of a node's configuration, and one for each nested object, such as `Tls`. */
export function nodeSettingRegions(): Regions {
  const groups = Map.groupBy(configKeys(), ({ path }) => (path.includes(".") ? path.split(".")[0]! : "top level"));
  return new Map(
    [...groups].map(([group, keys]) => {
      const rows = keys.map(({ path, fallback, description }) => [
        code(path),
        code(JSON.stringify(fallback)),
        prose(description),
      ]);
      return [group, table(["key", "default", "meaning"], rows)];
    }),
  );
}
