import type { Mutation } from "./mutation.ts";

const SERVER = "packages/server/src";
const OF_LIFECYCLES = { seedsMax: 200, hasLifecycle: true };
const NO_MAJORITY = ["writes-go-on", "members-are-the-machines"];

/** At least one bug for each rule of docs/guides/members.md that a node applies. */
export const LIFECYCLE_MUTATIONS: readonly Mutation[] = [
  {
    ...OF_LIFECYCLES,
    name: "gone-voter-keeps-its-vote",
    bug: "a server that is gone keeps its vote until a newcomer takes it",
    file: `${SERVER}/cluster/membership/membership-update.ts`,
    find: "withoutGoneVoter(status, facts) ??",
    replace: "",
    detectedBy: NO_MAJORITY,
  },
  {
    ...OF_LIFECYCLES,
    name: "only-namesakes-are-replaced",
    bug: "a newcomer with another name gets a vote of its own, beside that of the server that is gone",
    file: `${SERVER}/cluster/membership/replacement.ts`,
    find: ".filter(({ id }) => !isLive(id));",
    replace: ".filter(({ id, name }) => !isLive(id) && name === newcomer.name);",
    detectedBy: NO_MAJORITY,
  },
  {
    ...OF_LIFECYCLES,
    name: "open-connection-is-life",
    bug: "a server that has lost its power counts as live until its connection times out",
    file: `${SERVER}/cluster/membership/newcomers.ts`,
    find: "views[at] !== undefined",
    replace: "true",
    detectedBy: NO_MAJORITY,
  },
  {
    ...OF_LIFECYCLES,
    name: "replaced-member-is-removed",
    bug: "a replaced member with another name does not stay listed",
    file: `${SERVER}/cluster/membership/membership-update.ts`,
    find: "isNamesake(member, newcomer)",
    replace: "true",
    detectedBy: ["members-are-the-machines"],
  },
  {
    ...OF_LIFECYCLES,
    name: "ready-without-a-vote",
    bug: "a server is ready before it votes",
    file: `${SERVER}/cluster/member-state.ts`,
    find: " ?? membership.withoutVoteReason",
    replace: "",
    detectedBy: NO_MAJORITY,
  },
  {
    ...OF_LIFECYCLES,
    name: "rename-leaves-the-record",
    bug: "a renamed node gets a new record, without its drain",
    file: `${SERVER}/features/agents/agent-server.ts`,
    find: "if (record === undefined) return;",
    replace: "return;",
    detectedBy: ["records-follow-their-machine"],
  },
  {
    ...OF_LIFECYCLES,
    name: "silence-is-absence",
    bug: "servers without `MinNode` bootstrap a cluster while an address in `Peers` is silent",
    file: `${SERVER}/cluster/bootstrap/bootstrap-decision.ts`,
    find: "if (silentPeers.length === 0) return undefined;",
    replace: "return undefined;",
    detectedBy: ["silence-is-not-absence"],
  },
  {
    ...OF_LIFECYCLES,
    name: "client-follows-any-lineage",
    bug: "a client node follows a cluster with other data",
    file: `${SERVER}/client-node/servers.ts`,
    find: " && isSameLineage(info.cluster, this.#cluster)",
    replace: "",
    detectedBy: ["nodes-keep-their-cluster"],
  },
  {
    ...OF_LIFECYCLES,
    name: "client-forgets-its-lineage",
    bug: "a client node follows any cluster after a restart",
    file: `${SERVER}/node/client-node.ts`,
    find: "identity.current.followed?.cluster ?? ",
    replace: "",
    detectedBy: ["nodes-keep-their-cluster"],
  },
  {
    ...OF_LIFECYCLES,
    name: "client-forgets-its-servers",
    bug: "a client node knows only its `Peers` after a restart",
    file: `${SERVER}/node/client-node.ts`,
    find: "identity.current.followed?.addresses",
    replace: "[]",
    detectedBy: ["clients-find-their-cluster"],
  },
];
