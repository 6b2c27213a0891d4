export { type CatalogCopy, type CatalogReplies, copyOfCatalog } from "./catalog-copy.ts";
export { ConsulApi, type ConsulComponents, type ConsulOptions } from "./consul-api.ts";
export { ConsulRelay } from "./consul-relay.ts";
export { type ImportedServices, servicesOfFile } from "./service-file.ts";
export { instancesOfFolder } from "./service-folder.ts";
