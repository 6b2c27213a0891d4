/**
 * Describes the fields that a filter can select, each by its empty value. A list is described by one element, and a map by the
 * field {@link ANY_KEY}.
 */
export type Selectors = string | number | boolean | readonly [Selectors] | { readonly [field: string]: Selectors };

export const ANY_KEY = "*";

const TAGS = [""] as const;
const TEXT_MAP = { [ANY_KEY]: "" };
const NODE_FIELDS = { ID: "", Node: "", Address: "", Datacenter: "", TaggedAddresses: TEXT_MAP };
const SERVICE_FIELDS = {
  ID: "",
  Tags: TAGS,
  Address: "",
  TaggedAddresses: { [ANY_KEY]: { Address: "", Port: 0 } },
  Meta: TEXT_MAP,
  Port: 0,
  Weights: { Passing: 0, Warning: 0 },
  EnableTagOverride: false,
  // These fields are always empty, but programs filter on them to exclude the proxies of a service mesh.
  Kind: "",
  Connect: { Native: false },
  Proxy: { DestinationServiceName: "", DestinationServiceID: "" },
};

const node = { ...NODE_FIELDS, Meta: TEXT_MAP };
const service = { ...SERVICE_FIELDS, Service: "" };
const check = {
  Node: "",
  CheckID: "",
  Name: "",
  Status: "",
  Notes: "",
  Output: "",
  Type: "",
  ServiceID: "",
  ServiceName: "",
  ServiceTags: TAGS,
};

/** The selectable fields for each kind of list element. */
export const SELECTORS = {
  node,
  service,
  check,
  health: { Node: node, Service: service, Checks: [check] },
  catalogService: {
    ...NODE_FIELDS,
    NodeMeta: TEXT_MAP,
    ServiceName: "",
    ...Object.fromEntries(Object.entries(SERVICE_FIELDS).map(([name, empty]) => [`Service${name}`, empty])),
  },
} satisfies Record<string, Selectors>;
