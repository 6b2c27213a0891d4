import type { NodeView, OperationReply, RoleName } from "@dister/types/internal";
import {
  CALL_OPTIONS,
  type Caller,
  type CallOptions,
  itemsOf,
  WHOLE_LIST,
  type WriteOptions,
} from "../connection/caller.ts";
import { needingUpgrade } from "../connection/older-nodes.ts";
import { assertConditions } from "../connection/settings.ts";
import { MODE_OPTIONS, type ModeOptions, type ModeResult, modeInput } from "../services/services.ts";

/** A machine with its services. docs/reference/http-api.md describes the fields. */
export type MachineView = OperationReply<"machine.list">["items"][number];

/** A zone with the instances of each service. docs/reference/http-api.md describes the fields. */
export type ZoneView = OperationReply<"zone.list">["items"][number];

/** A page of machines, with the number of all that match. */
export type MachinePage = OperationReply<"machine.list">;

/** A page of client nodes, with the number of all that match. */
export type ClientNodePage = OperationReply<"cluster.clients">;

/** Which machines to return. A machine must match each of the given fields. */
export interface MachineFilter {
  /** The whole name, ignoring case. */
  readonly name?: string | undefined;
  /** A part of the name or of the address, ignoring case. */
  readonly contains?: string | undefined;
  readonly role?: MachineView["role"] | undefined;
  readonly state?: MachineView["state"] | undefined;
  readonly mode?: MachineView["mode"] | undefined;
  readonly zone?: string | undefined;
}

/** Which page of machines or client nodes to return. */
export interface NodePageOptions extends CallOptions {
  /** Number of items, 1 to 1,000 (default). */
  readonly limit?: number | undefined;
  /** `next` of the previous page. */
  readonly after?: string | undefined;
}

/** A join token with its id and its expiry. The cluster cannot return it again. */
export type Invitation = OperationReply<"invitation.create">;

/** Options of `nodes.invite`. By default, the token lets one server join within an hour. */
export interface InviteOptions extends CallOptions {
  /** Default: `server`. */
  readonly role?: RoleName;
  /** The name of the new node; with `reusable`, the prefix of each node's name. Default: the machine chooses a free name. */
  readonly name?: string | undefined;
  /** The services for which the new node may register instances with its own token, for example from service files. */
  readonly services?: readonly string[];
  /** Lets any number of client nodes join, until the token is revoked. */
  readonly reusable?: boolean;
  /** Milliseconds until the token expires: by default an hour, and up to a week. With `reusable`, the default is never. */
  readonly ttlMs?: number;
}

/** The members and the other machines of the cluster. */
export interface NodesClient {
  /** Returns all members; a node without a cluster returns only itself. */
  list(options?: CallOptions): Promise<NodeView[]>;
  /** Returns all machines that match, sorted by name: members, client nodes, and external nodes of Consul. */
  machines(options?: CallOptions & MachineFilter): Promise<readonly MachineView[]>;
  /** Returns one page of {@link machines}. */
  machinePage(options?: NodePageOptions & MachineFilter): Promise<MachinePage>;
  /**
   * Returns one page of the client nodes that follow the member that answers, sorted by name. `contains` is a part of the name,
   * the address, the version, or the type of a problem.
   */
  clientPage(options?: NodePageOptions & { readonly contains?: string | undefined }): Promise<ClientNodePage>;
  /**
   * Takes the present and future instances of a machine out of use, until `resume`. Needs the right `operate`, or `agent` for its name.
   * @throws DisterError `DISTER_ERR_MACHINE_NOT_FOUND`.
   */
  drain(name: string, options?: ModeOptions & { readonly reason?: string | undefined }): Promise<ModeResult>;
  /** Ends the drain of a machine. Instances that were drained one by one stay drained, and so does a machine in a drained zone. */
  resume(name: string, options?: ModeOptions): Promise<ModeResult>;
  /** Returns the zones, sorted by name; none if no machine and no instance has a zone. */
  zones(options?: CallOptions): Promise<readonly ZoneView[]>;
  /**
   * Takes the present and future machines and instances of a zone out of use, until `resumeZone`. Needs the right `operate`.
   * @throws DisterError `DISTER_ERR_CONFLICT` if a service would have no instance left, unless `force` is set;
   * `DISTER_ERR_MACHINE_NOT_FOUND` if the zone has no machine.
   */
  drainZone(
    name: string,
    options?: ModeOptions & { readonly reason?: string | undefined; readonly force?: boolean | undefined },
  ): Promise<ModeResult>;
  /** Ends the drain of a zone. Machines and instances that were drained one by one stay drained. */
  resumeZone(name: string, options?: ModeOptions): Promise<ModeResult>;
  /**
   * Removes the node to which this client's token belongs, as `remove` does. With `dryRun`, only checks that the node can leave.
   * @internal
   */
  leave(options?: CallOptions & { readonly dryRun?: boolean }): Promise<void>;
  /** Adds addresses of nodes: `host`, `host:raftPort`, or `[IPv6]:raftPort`. Nodes join when they have replied. */
  add(addresses: string | readonly string[], options?: WriteOptions): Promise<void>;
  /** Removes members by id or name, or other machines by name, with the instances of their agents. Revokes their tokens. */
  remove(names: string | readonly string[], options?: WriteOptions): Promise<void>;
  /**
   * Creates a token with which a node can run `dister join`. Needs the right `admin`.
   * @throws DisterError `DISTER_ERR_CONFLICT` if the cluster was not created by `dister init`, or if the name is already in use.
   */
  invite(options?: InviteOptions): Promise<Invitation>;
  /** Replaces the CA, and returns the new CA's certificate. The nodes switch to it automatically. Needs the right `admin`. */
  rotateAuthority(options?: CallOptions): Promise<OperationReply<"certificate.rotate">>;
}

const INVITE_OPTIONS = ["role", "name", "services", "reusable", "ttlMs", ...CALL_OPTIONS] as const;
const FILTER_OPTIONS = ["name", "contains", "role", "state", "mode", "zone"] as const;
const PAGE_OPTIONS = ["limit", "after", ...CALL_OPTIONS] as const;

function filterOf({ name, contains, role, state, mode, zone }: MachineFilter): MachineFilter {
  return { name, contains, role, state, mode, zone };
}

export function nodesClient(caller: Caller): NodesClient {
  return {
    async machines(options = {}) {
      const query = { ...filterOf(options), limit: 0 };
      return itemsOf(await caller.call("machine.list", { query }, options, [...FILTER_OPTIONS, ...CALL_OPTIONS]));
    },
    async machinePage(options = {}) {
      const query = { ...filterOf(options), limit: options.limit, after: options.after };
      return caller.call("machine.list", { query }, options, [...FILTER_OPTIONS, ...PAGE_OPTIONS]);
    },
    async clientPage(options = {}) {
      const query = { contains: options.contains, limit: options.limit, after: options.after };
      return caller.call("cluster.clients", { query }, options, ["contains", ...PAGE_OPTIONS]);
    },
    async drain(name, options = {}) {
      const body = { mode: "draining", reason: options.reason } as const;
      return caller.call("machine.setMode", { body, ...modeInput({ name }, options) }, options, [
        "reason",
        ...MODE_OPTIONS,
      ]);
    },
    resume: async (name, options = {}) =>
      caller.call(
        "machine.setMode",
        { body: { mode: "active" }, ...modeInput({ name }, options) },
        options,
        MODE_OPTIONS,
      ),
    zones: (options) => caller.call("zone.list", WHOLE_LIST, options).then(itemsOf, needingUpgrade("zones")),
    async drainZone(name, options = {}) {
      assertConditions(options, ["force"]);
      const body = { mode: "draining", reason: options.reason, force: options.force } as const;
      const known = ["reason", "force", ...MODE_OPTIONS] as const;
      return caller
        .call("zone.setMode", { body, ...modeInput({ name }, options) }, options, known)
        .catch(needingUpgrade("zones"));
    },
    resumeZone: async (name, options = {}) =>
      caller
        .call("zone.setMode", { body: { mode: "active" }, ...modeInput({ name }, options) }, options, MODE_OPTIONS)
        .catch(needingUpgrade("zones")),
    list: (options) => caller.call("member.list", WHOLE_LIST, options).then(itemsOf),
    async leave(options = {}) {
      assertConditions(options, ["dryRun"]);
      await caller.call("machine.leave", { body: { dryRun: options.dryRun } }, options, ["dryRun", ...CALL_OPTIONS]);
    },
    async add(addresses, options) {
      await caller.call("member.add", { body: { addresses: [addresses].flat() } }, options);
    },
    async remove(names, options) {
      await caller.call("member.remove", { query: { name: names } }, options);
    },
    async invite(options = {}) {
      assertConditions(options, ["role", "ttlMs"]);
      const { role, name, services = [], reusable, ttlMs } = options;
      const body = { role, name, services: services.length > 0 ? [...services] : undefined, reusable, ttlMs };
      return caller.call("invitation.create", { body }, options, INVITE_OPTIONS);
    },
    rotateAuthority: (options) => caller.call("certificate.rotate", {}, options),
  };
}
