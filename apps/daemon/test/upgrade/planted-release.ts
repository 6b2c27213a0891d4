import { copyFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT, rebuildDaemon } from "@dister/build";
import { STATE_VERSION } from "@dister/store/internal";

/** The state version of the planted release. */
export const NEXT_VERSION = STATE_VERSION + 1;

/** The changes of the planted release, each made as CONTRIBUTING.md describes, except for the keys `ungated/`. */
const PLANTED: Readonly<Record<string, readonly [find: string, replace: string]>> = {
  "packages/store/src/state-version.ts": [`STATE_VERSION = ${STATE_VERSION};`, `STATE_VERSION = ${NEXT_VERSION};`],
  // A new command, which "POST /api/v1/batch/delete-keys" proposes.
  "packages/store/src/commands.ts": [
    "...KEY_COMMANDS,",
    `...KEY_COMMANDS, planted: { ...KEY_COMMANDS.kvDelete, tag: 200, since: ${NEXT_VERSION} },`,
  ],
  "packages/server/src/features/keys/commands.ts": ['type: "kvDelete"', 'type: "planted"'],
  // A changed rule: values get a suffix.
  "packages/store/src/keys/commands.ts": [
    "putKey(context, { key, value });",
    `{
      const isNew = key.startsWith("ungated/") || context.state.membership?.stateVersion >= ${NEXT_VERSION};
      putKey(context, { key, value: isNew ? value + " (new rule)" : value });
    }`,
  ],
  // A new table.
  "packages/store/src/tables.ts": [
    "history: [HISTORY_TABLE],",
    `history: [HISTORY_TABLE],
    planted: [{
      ...HISTORY_TABLE, name: "planted", tag: 200, sqlTables: ["planted"],
      takeChanges: () => [], allRows: () => [], load: (_state, read) => [...read("planted")],
    }],`,
  ],
};

/** Builds a next release in an empty directory: the present `disterd` with {@link PLANTED}. Returns its path. */
export function buildPlantedRelease(directory: string): Promise<string> {
  const sources = new Map<string, string>();
  for (const [file, [find, replace]] of Object.entries(PLANTED)) {
    const parts = readFileSync(join(ROOT, file), "utf8").split(find);
    if (parts.length !== 2) throw new Error(`${file} has ${parts.length - 1} times the text to replace: ${find}`);
    sources.set(join(ROOT, file), parts.join(replace));
  }
  copyFileSync(join(ROOT, "apps/daemon/package.json"), join(directory, "package.json"));
  return rebuildDaemon(join(directory, "dist"), {
    plugins: [
      {
        name: "planted",
        setup: (builder) =>
          builder.onLoad({ filter: /\.ts$/ }, ({ path }) =>
            sources.has(path) ? { contents: sources.get(path)!, loader: "ts" } : undefined,
          ),
      },
    ],
  });
}
