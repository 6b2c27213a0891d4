export { DisterError, isDisterError } from "@dister/types";
export { type ConfigSources, loadConfig } from "./config/config.ts";
export { type CreateNodeOptions, createNode, type RunningNode } from "./node/node.ts";
