// The options of a node as its own code gets them: with their defaults, and divided into the parts that it uses and its settings.

import type { HelloAddress } from "../cluster/discovery/peer-address.ts";
import type { ApiOptions } from "../transport/http-api.ts";
import type { ClientNodeOptions, MemberNodeOptions, NodeOptions } from "./node-options.ts";

type WithDefault = "logger" | "network" | "clock" | "scheduler" | "rng";

/** The parts that every node uses. */
export type ClientComponents = Pick<
  NodeOptions,
  "identity" | "self" | "transport" | "rpc" | "host" | "outageStore" | "defer" | "createApi"
> & {
  readonly [Name in WithDefault]: NonNullable<NodeOptions[Name]>;
};

/** The parts of a member. `state` is its store. */
export interface NodeComponents
  extends ClientComponents,
    Pick<MemberNodeOptions, "log" | "applicationRules" | "serviceMetrics"> {
  readonly state: MemberNodeOptions["store"];
}

type Settings<Options> = Omit<Options, keyof NodeComponents | "store" | "peers" | "api"> & {
  readonly peers: readonly HelloAddress[];
  readonly api: ApiOptions;
};

export type MemberSettings = Settings<MemberNodeOptions>;
export type ClientSettings = Settings<ClientNodeOptions> & { readonly cacheBytes: number };
