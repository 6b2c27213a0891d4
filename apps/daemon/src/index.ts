export { DisterError, isDisterError } from "@dister/types/internal";
export { type ConfigSources, loadConfig } from "./config/config.ts";
export { type CreateNodeOptions, createNode, type RunningNode } from "./node/node.ts";
