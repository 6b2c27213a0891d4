import { CLIENT_MUTATIONS } from "./client-mutations.ts";
import { COMMAND_MUTATIONS } from "./command-mutations.ts";
import { CORE_MUTATIONS } from "./core-mutations.ts";
import { DEPLOYMENT_MUTATIONS } from "./deployment-mutations.ts";
import { GROUP_MUTATIONS } from "./group-mutations.ts";
import { HEALTH_MUTATIONS } from "./health-mutations.ts";
import { LIFECYCLE_MUTATIONS } from "./lifecycle-mutations.ts";
import { LOG_MUTATIONS } from "./log-mutations.ts";
import { MACHINE_MUTATIONS } from "./machine-mutations.ts";
import type { Mutation } from "./mutation.ts";
import { RESTORE_MUTATIONS } from "./restore-mutations.ts";
import { GATEWAY_MUTATIONS, LEASE_MUTATIONS, TOKEN_MUTATIONS } from "./server-mutations.ts";
import { SHELL_MUTATIONS } from "./shell-mutations.ts";
import { STORE_MUTATIONS } from "./store-mutations.ts";

export const MUTATIONS: readonly Mutation[] = [
  ...CORE_MUTATIONS,
  ...SHELL_MUTATIONS,
  ...LOG_MUTATIONS,
  ...STORE_MUTATIONS,
  ...GATEWAY_MUTATIONS,
  ...LEASE_MUTATIONS,
  ...TOKEN_MUTATIONS,
  ...RESTORE_MUTATIONS,
  ...GROUP_MUTATIONS,
  ...LIFECYCLE_MUTATIONS,
  ...COMMAND_MUTATIONS,
  ...CLIENT_MUTATIONS,
  ...DEPLOYMENT_MUTATIONS,
  ...MACHINE_MUTATIONS,
  ...HEALTH_MUTATIONS,
];
