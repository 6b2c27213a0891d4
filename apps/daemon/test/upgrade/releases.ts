import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { ROOT, rebuildDaemon } from "@dister/build";
import { STATE_VERSION } from "@dister/store/internal";

/** The commit of each release. Its formats are frozen, and a cluster must roll from it to the present and back. */
export const RELEASES = {
  "0.3.0": "04a54e0a419c620f47df37db74667615312b1072",
} as const;
export type Release = keyof typeof RELEASES;

/** False in an archive and in a shallow clone. */
export function hasCommitOf(release: Release): boolean {
  return spawnSync("git", ["cat-file", "-e", RELEASES[release]], { cwd: ROOT }).status === 0;
}

/** Builds `disterd` of a release in an empty directory, with the libraries of the present, and returns its path. */
export function buildRelease(release: Release, directory: string): Promise<string> {
  const archive = join(directory, "sources.tar");
  const paths = ["apps", "packages", "tsconfig.base.json"];
  execFileSync("git", ["archive", `--output=${archive}`, RELEASES[release], ...paths], { cwd: ROOT });
  execFileSync("tar", ["-xf", "sources.tar"], { cwd: directory });
  const packages = ["apps", "packages"].flatMap((parent) =>
    readdirSync(join(directory, parent)).map((name) => join(parent, name)),
  );
  for (const path of packages) {
    const { name } = JSON.parse(readFileSync(join(directory, path, "package.json"), "utf8"));
    const link = join(directory, "node_modules", name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(directory, path), link, "junction");
  }
  // The bundler puts a module of today in the place of `@dister/console`, whose export had another name in 0.3.0.
  const importer = join(directory, "apps/daemon/src/node/node.ts");
  const source = readFileSync(importer, "utf8");
  writeFileSync(importer, source.replace("import { consoleFolder }", "import { consoleDirectory as consoleFolder }"));
  const nodePaths = packages.map((path) => join(ROOT, path, "node_modules"));
  return rebuildDaemon(join(directory, "apps/daemon/dist"), { root: directory, nodePaths });
}

/** The state version of the planted release. */
export const NEXT_VERSION = STATE_VERSION + 1;

/** The changes of the planted release, each made as CONTRIBUTING.md describes, except for the keys `ungated/`. */
const PLANTED: Readonly<Record<string, readonly [find: string, replace: string]>> = {
  "packages/store/src/state-version.ts": [`STATE_VERSION = ${STATE_VERSION};`, `STATE_VERSION = ${NEXT_VERSION};`],
  // A new command, which `DELETE /kv` proposes.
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
