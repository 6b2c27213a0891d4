import type { Mutation } from "./mutation.ts";

const CLUSTER = "packages/server/src/cluster";
const OF_GROUPS = { seedsMax: 100, hasGroups: true };

export const GROUP_MUTATIONS: readonly Mutation[] = [
  {
    ...OF_GROUPS,
    name: "leader-is-not-live",
    bug: "the leader counts as unreachable, because it has no connection to itself",
    file: `${CLUSTER}/membership/newcomers.ts`,
    find: "id === self.id || ",
    replace: "",
    detectedBy: ["newcomers-get-a-vote"],
  },
  {
    ...OF_GROUPS,
    name: "namesake-replaces-at-once",
    bug: "a newcomer replaces a restarting member with its name",
    file: `${CLUSTER}/membership/replacement.ts`,
    find: "const SILENT_MS = 60_000;",
    replace: "const SILENT_MS = 0;",
    detectedBy: ["live-members-stay"],
  },
  {
    ...OF_GROUPS,
    name: "claimed-address-is-believed",
    bug: "a newcomer with the `Ip` of a member is added",
    file: `${CLUSTER}/membership/newcomers.ts`,
    find: "if (answer?.id === info.id) return;",
    replace: "return;",
    detectedBy: ["copies-are-refused"],
  },
  {
    ...OF_GROUPS,
    name: "bootstrap-before-the-scan",
    bug: "servers bootstrap a cluster before they have scanned the network in which they have just got an address",
    file: `${CLUSTER}/discovery/discovery.ts`,
    find: 'if (this.#scan?.progress === "scanning") return true;',
    replace: "",
    detectedBy: ["one-cluster"],
  },
  {
    ...OF_GROUPS,
    name: "leader-does-not-scan",
    bug: "the scan ends while all members are connected",
    file: `${CLUSTER}/discovery/discovery.ts`,
    find: " || this.#parts.member?.isLeader()",
    replace: "",
    detectedBy: ["second-clusters-are-reported"],
  },
  {
    ...OF_GROUPS,
    name: "no-scan-for-missing-members",
    bug: "a member does not scan for members that it cannot reach",
    file: `${CLUSTER}/discovery/discovery.ts`,
    find: " || this.#unreachableMembers().length > 0",
    replace: "",
    detectedBy: ["members-find-each-other"],
  },
];
