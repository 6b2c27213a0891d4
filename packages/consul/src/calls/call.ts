import type { CatalogNode } from "@dister/model/consul-catalog";
import type { CommandOutcome } from "@dister/types";
import type { BackendCall } from "@dister/types/internal";
import type { Fields } from "../base/fields.ts";

/** A request of a known caller. */
export interface ConsulCall {
  /** The decoded path after the prefix of the route, with its slashes. */
  readonly name: string;
  readonly query: URLSearchParams;
  readonly address: string;
  /** The token as it was sent. */
  readonly secret: string | undefined;
  readonly access: BackendCall;
  /** The last write of an earlier attempt of this request, whose reply the client node has not got. */
  readonly earlier?: CommandOutcome | undefined;
  /** True if the request has arrived at a client node. */
  readonly isRelayed: boolean;
  /** Returns the current record of the node at which the request has arrived. */
  readonly node: () => CatalogNode;
  /**
   * Registers the agent of the node at which the request has arrived, if necessary, and returns the agent's id. Returns undefined
   * if that node is a member and the request came from another machine.
   */
  readonly joinAgent: () => Promise<string | undefined>;
  body(bytesMax: number): Promise<Buffer>;
  /** The body as a JSON object. */
  fields(): Promise<Fields>;
}
