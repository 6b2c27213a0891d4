import { registerHooks } from "node:module";

// Imported by every process of a run: a new cluster continues directly after its data.
const CODE = "Math.max(known, byClock)";

registerHooks({
  load(url, context, next) {
    const loaded = next(url, context);
    if (!url.endsWith("/store/src/backup/renumber.ts")) return loaded;
    const source = Buffer.from(loaded.source as Uint8Array).toString();
    if (!source.includes(CODE)) throw new Error(`${url} does not contain ${CODE}`);
    return { ...loaded, source: source.replace(CODE, "known") };
  },
});
