import { registerHooks } from "node:module";

// Imported by every process of a run: a new cluster continues directly after its data. The code is that of the store's renumber.ts.
// The bundler can append a number to the name of a variable.
const CODE = /Math\.max\((known\d*),\s*byClock\d*\)/;

registerHooks({
  load(url, context, next) {
    const loaded = next(url, context);
    if (!url.endsWith("/daemon/dist/disterd.cjs")) return loaded;
    const source = Buffer.from(loaded.source as string).toString();
    if (!CODE.test(source)) throw new Error(`${url} does not contain ${CODE}`);
    return { ...loaded, source: source.replace(CODE, "$1") };
  },
});
