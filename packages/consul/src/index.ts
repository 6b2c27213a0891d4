export { ConsulApi, type ConsulComponents, type ConsulOptions } from "./consul-api.ts";
export { type ImportedServices, servicesOfFile } from "./service-file.ts";
