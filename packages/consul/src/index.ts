export { ConsulApi, type ConsulComponents, type ConsulOptions } from "./consul-api.ts";
export { ConsulRelay } from "./consul-relay.ts";
export { metaOfDirectory } from "./files/directory-meta.ts";
export { parseServiceFile } from "./files/file-content.ts";
export { instancesOfDirectory } from "./files/service-directory.ts";
export { type ImportedServices, servicesOfFile } from "./files/service-import.ts";
export { type KeepingComponents, KeepingRelay } from "./outage/keeping-relay.ts";
export type { Daemon } from "./services/daemon-routes.ts";
