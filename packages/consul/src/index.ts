export { ConsulApi, type ConsulComponents, type ConsulOptions } from "./consul-api.ts";
export { ConsulRelay } from "./consul-relay.ts";
export { instancesOfDirectory } from "./definitions/service-directory.ts";
export { type ImportedServices, servicesOfFile } from "./definitions/service-file.ts";
export { type KeepingComponents, KeepingRelay } from "./outage/keeping-relay.ts";
export type { Daemon } from "./services/daemon-routes.ts";
