export { ConsulApi, type ConsulComponents, type ConsulOptions } from "./consul-api.ts";
export { ConsulRelay } from "./consul-relay.ts";
export { type ImportedServices, servicesOfFile } from "./definitions/service-file.ts";
export { instancesOfFolder } from "./definitions/service-folder.ts";
