// The texts of the scripts in this directory. The build inlines them: see tools/build/src/scripts.ts.

import { readFileSync } from "node:fs";

export const BASH_COMPLETION: string = readFileSync(new URL("completion.bash", import.meta.url), "utf8");
export const FISH_COMPLETION: string = readFileSync(new URL("completion.fish", import.meta.url), "utf8");
export const ZSH_COMPLETION: string = readFileSync(new URL("completion.zsh", import.meta.url), "utf8");
