/** A known difference from Consul, and a row of docs/reference/consul.md. */
export interface Difference {
  readonly subject: string;
  readonly consul: string;
  readonly dister: string;
  readonly reason: string;
  /** Each must match a line of the comparison: `request | field | value of Consul | value of dister`. */
  readonly lines: readonly RegExp[];
}

const LATER = "as in later versions of Consul";

const OUT_OF_SCOPE: Difference[] = [
  {
    subject: "events, prepared queries, coordinates, configuration entries, intentions, autopilot, `agent/metrics`",
    consul: "answered",
    dister: "404",
    reason: "not part of dister, which has its own `/metrics`",
    lines: [
      /^GET (event|query|connect|coordinate|config|agent\/metrics|operator\/autopilot)\S* \| status \| 200 \| 404$/,
    ],
  },
  {
    subject: "[ACL routes](consul-acl.md) in a cluster without tokens",
    consul: "401",
    dister: "401, with a text that names `dister token`",
    reason: "the first token turns access control on",
    lines: [/^GET acl\/tokens \| text \|/],
  },
  {
    subject: "service mesh",
    consul: "accepted; empty `Proxy`, `Connect`, and `ServiceKind` in replies",
    dister: "400; these fields are absent",
    reason: "not part of dister",
    lines: [
      /"Connect":\{"Native":true\}\} \| status \| 200 \| 400$/,
      /(Proxy|Connect|Kind) \| (""|\{\}|\{"MeshGateway":\{\},"Expose":\{\}\}) \| missing$/,
    ],
  },
  {
    subject: "DNS names of other datacenters and of prepared queries",
    consul: "SERVFAIL if unknown",
    dister: "NXDOMAIN",
    reason: "they never exist",
    lines: [/^DNS A site\.(service\.dc2|query)\.consul \| status \| "SERVFAIL" \| "NXDOMAIN"$/],
  },
];

const KEYS: Difference[] = [
  {
    subject: "a key above 1,024 bytes",
    consul: "accepted",
    dister: "400",
    reason: "a [limit](limits.md) of all keys",
    lines: [/^PUT kv\/k+ 1 \| status \| 200 \| 400$/],
  },
  {
    subject: "`Content-Type` of `?raw`",
    consul: "guessed from the value",
    dister: "`text/plain`",
    reason: `a browser must not run a value; ${LATER}`,
    lines: [/raw \| headers\.content-type \| ".*" \| "text\/plain"$/],
  },
  {
    subject: "`LockIndex` after a plain write of a locked key",
    consul: "0",
    dister: "unchanged",
    reason: "it counts the acquisitions",
    lines: [/^GET kv\/lock \| body\[lock\]\.LockIndex \| (0 \| 1|1 \| 2)$/],
  },
  {
    subject: "a blocking query for a missing key",
    consul: "ends with a write of any key",
    dister: "ends with a write of this key",
    reason: "fewer useless replies",
    lines: [/^GET kv\/w\/none after .* \| isWoken \| true \| false$/],
  },
  {
    subject: "`get-or-empty`, and 65 to 128 operations in a transaction",
    consul: "refused",
    dister: "accepted",
    reason: LATER,
    lines: [/"get-or-empty".* \| status \| 409 \| 200$/, /"t\/many".* \| status \| 413 \| 200$/],
  },
  {
    subject: "`Node`, `Service`, and `Check` in a transaction",
    consul: "accepted",
    dister: "400",
    reason: "the transactions of dister have only keys",
    lines: [/^PUT txn \[\{"Node".* \| status \| 200 \| 400$/],
  },
  {
    subject: "a transaction that only reads",
    consul: "has `KnownLeader` and `LastContact`",
    dister: "has only results and errors",
    reason: "it is always linearizable",
    lines: [
      /^PUT txn .* \| (headers\.x-consul-(knownleader|lastcontact)|body\.(Index|LastContact|KnownLeader|ConsistencyLevel)) \| .* \| missing$/,
    ],
  },
  {
    subject: "`TTL` and `LockDelay` of a session",
    consul: "read back as written",
    dister: "read back as they apply: in seconds, and at most 60 s of delay",
    reason: "a session is stored as a lease",
    lines: [
      /^GET session\/info.*\.TTL \| ("1h" \| "3600s"|"0s" \| "")$/,
      /\.LockDelay \| 300000000000 \| 60000000000$/,
    ],
  },
];

const SESSIONS: Difference[] = [
  {
    subject: "checks of a session",
    consul: "read back in the list in which they were written",
    dister: "all in `NodeChecks`",
    reason: "a lease has one list",
    lines: [
      /^GET session\/info\/\$bound \| \S+\.(Checks \| .* \| missing|ServiceChecks \| .* \| null|NodeChecks\[alive\] \| missing .*)$/,
    ],
  },
  {
    subject: "a session of another `Node`",
    consul: "accepted",
    dister: "400 for an external node; no `serfHealth` for a member at which nothing was registered",
    reason: "only an agent has a lease",
    lines: [
      /^PUT session\/create .*"Node":"ext".* \| status \| 200 \| 400$/,
      /^GET session\/info\S+ \| body\[node1\/one\]\.NodeChecks\[serfHealth\] \| "serfHealth" \| missing$/,
    ],
  },
];

const FIELDS: Difference[] = [
  {
    subject: "order of nodes, instances, checks, and tags of `catalog/services`",
    consul: "by name or id; tags at random",
    dister: "by registration",
    reason: "Consul promises none, and long lists are sent without sorting",
    lines: [/^GET (catalog|health|agent\/health|agent\/members)\S* \| body(\.\w+|\S*\.Checks)? order \|/],
  },
  {
    subject: "version",
    consul: "1.7.3",
    dister: "1.15.0, revision `dister`",
    reason: "clients select features by it",
    lines: [
      /^GET agent\/(self|members) \| \S+\.([vV]ersion|[rR]evision|build) \| .* \| "(1\.15\.0|dister|1\.15\.0:dister)"$/,
    ],
  },
  {
    subject: "`agent/self`, `agent/members`, `Meta` of nodes and of the service `consul`",
    consul: "details of gossip, protocols, and the Go runtime",
    dister: "names, addresses, roles, the leader, and the address of DNS; port 0 for a client node",
    reason: "dister has no gossip",
    lines: [
      /^GET agent\/self \| body\.(DebugConfig\S*|Coord|Stats\.(agent|runtime|serf_lan|consul\.\w+)|Config\.SessionTTLMin) \|/,
      /^GET agent\/(self|members) \| \S+\.((Protocol|Delegate)\w+|Tags\.(acls|vsn_m\w+|raft_vsn)) \| .* \| missing$/,
      /^GET agent\/(self|members) \| body(\.Member|\[node2\])\.Port \| "\(port\)" \| 0$/,
      /Meta\.consul-network-segment \| "" \| missing$/,
      /consul\]?\.(Service\.?)?Meta\.(raft_version|serf_protocol_\w+|version) \| .* \| missing$/,
    ],
  },
  {
    subject: "empty `Meta` and `TaggedAddresses`",
    consul: "`null`, absent, or `{}`, depending on the route",
    dister: "`{}`",
    reason: "one form for all routes",
    lines: [/(Meta|TaggedAddresses) \| (null|missing) \| \{\}$/],
  },
  {
    subject: "empty `ServiceTags` under `agent/health`",
    consul: "`null`",
    dister: "`[]`",
    reason: "one form for all routes",
    lines: [/^GET agent\/health\S+ \| \S+\.ServiceTags \| null \| \[\]$/],
  },
  {
    subject: "`TaggedAddresses` of a service",
    consul: "adds its address as `lan_ipv4` and `wan_ipv4`, or `lan_ipv6` and `wan_ipv6`",
    dister: "as registered",
    reason: "they only repeat `Address` and `Port`",
    lines: [/TaggedAddresses\.[lw]an_ipv[46] \| \{"Address".* \| missing$/],
  },
  {
    subject: "services and checks under `agent/`",
    consul: "no indexes; `ContentHash`, and `hash` to wait for a change",
    dister: "indexes, `Datacenter`, and `Type`; `hash` gets 400",
    reason: "an agent has no state of its own: wait with `index` at `catalog/node/`",
    lines: [
      /^GET agent\/\S+ \| \S+\.((Create|Modify)Index \| (0|missing) \| "\(index\)"|Datacenter \| missing \| "dc1")$/,
      /^GET agent\/health\S+ \| \S+\.Type \| "" \| "(ttl|maintenance)"$/,
      /^GET agent\/service\/\S+ \| body\.ContentHash \| .* \| missing$/,
      /^GET agent\/service\/queue\?hash\S+ \| status \| 200 \| 400$/,
    ],
  },
  {
    subject: "`Definition` of a check",
    consul: "empty for the checks of an agent",
    dister: "absent for those",
    reason: "it has no content",
    lines: [/\.Definition \| (\{\}|\{"Interval":"0s".*) \| missing$/],
  },
  {
    subject: "`Output` of a probe",
    consul: "the URL, the status, and the page",
    dister: "the result that last changed the status, such as `status 200`",
    reason: "a URL or a page can have secrets",
    lines: [/^GET health\/checks\/probed \| \S+\.Output \| "(HTTP|TCP) .* \| "(status \d+|connected)"$/],
  },
  {
    subject: "notes of TTL checks and of a maintenance",
    consul: "up to 4 KiB; a default text for a maintenance",
    dister: "one line of up to 256 characters; no default",
    reason: "they are replicated, and shown in tables",
    lines: [
      /\.Output \| ("two\\nlines" \| "two lines"|"x+ \| "x{256}")$/,
      /_maintenance\S*\.Notes \| "Maintenance mode .* \| ""$/,
    ],
  },
  {
    subject: "`serfHealth` of an external node",
    consul: "absent",
    dister: "passing, unless it is registered",
    reason: "nodes without an agent, such as the hosts of dister's own instances, look like all others",
    lines: [/\[ext\/serfHealth\] \| missing \| \{.*"Status":"passing"/],
  },
];

const SERVICES: Difference[] = [
  {
    subject: "more than 8 checks, a `Timeout` above 60 s, a `TTL` above 24 h, a port above 65,535",
    consul: "accepted",
    dister: "400",
    reason: "[limits](limits.md) of all instances",
    lines: [/"odd",("Checks":|"Port":70000|.*"48h"|.*"Timeout":"2m").* \| status \| 200 \| 400$/],
  },
  {
    subject: "alias checks",
    consul: "accepted",
    dister: "400",
    reason: "they serve the mesh",
    lines: [/"AliasService".* \| status \| 200 \| 400$/],
  },
  {
    subject: "a script check that the agent does not allow",
    consul: "500",
    dister: "accepted, but not run",
    reason: "a server takes the registration, and only the agent has its `Checks.custom`",
    lines: [/"Args".* \| status \| 500 \| 200$/],
  },
  {
    subject: "`matches` in a filter",
    consul: "accepted",
    dister: "400",
    reason: "a short regular expression can stall a node",
    lines: [/filter=\S+matches\S+ \| status \| 200 \| 400$/],
  },
  {
    subject: "`filter` of `catalog/services`",
    consul: "ignored",
    dister: "applied",
    reason: LATER,
    lines: [/^GET catalog\/services\?filter\S+ \| body\.consul \| \[\] \| missing$/],
  },
];

const ERRORS: Difference[] = [
  {
    subject: "an unknown service or check under `agent/`, or a report for a probe",
    consul: "200 for `deregister`, 404 with JSON for `health`, otherwise 500",
    dister: "404 with a text",
    reason: "it is no failure of the cluster; later versions of Consul also use 404",
    lines: [
      /^PUT agent\/\w+\/deregister\/none \| status \| 200 \| 404$/,
      /^PUT agent\/check\/(pass\/none|pass\/service:ok|register .*"none"\}) \| status \| 500 \| 404$/,
      /^GET agent\/health\/service\/\w+\/none \| (headers\.content-type|body|text) \|/,
    ],
  },
  {
    subject: "an invalid number, duration, verb, or check state; a missing node, address, or key",
    consul: "500; 409 in a transaction; an empty list for the state",
    dister: "400",
    reason: "clients repeat a request after a 500",
    lines: [
      /^PUT (kv\/a\?(flags|cas)=|session\/create .*("soon"|"keep")|catalog\/(de)?register ).* \| status \| 500 \| 400$/,
      /^PUT txn .*("sit"|"Key":"").* \| status \| 409 \| 400$/,
      /^GET health\/state\/fine \| status \| 200 \| 400$/,
    ],
  },
  {
    subject: "a malformed session id",
    consul: "500",
    dister: "as for an unknown one",
    reason: "no session has it",
    lines: [/^\w+ session\/\w+\/x \| status \| 500 \| (200|404)$/],
  },
  {
    subject: "weight 0, names in `Meta` that start with `consul-`, a node `ID` that is no UUID",
    consul: "refused",
    dister: "accepted",
    reason: "they are valid in dister",
    lines: [/^PUT \S+register .*("Passing":0|"consul-a"|"ID":"x").* \| status \| [45]00 \| 200$/],
  },
  {
    subject: "errors of a server",
    consul: "start with `rpc error making call:` at a client agent",
    dister: "the same text without it",
    reason: "as at a server of Consul",
    lines: [/ \| text \| "rpc error making call: (.*)" \| "\1"$/],
  },
  {
    subject: "other texts of errors",
    consul: "often those of Go's parsers",
    dister: "other words, with the same status",
    reason: "an error of dister names the field, what came, and what is expected",
    lines: [
      / \| text \| "(Request decode failed|Failed to parse body|Conflicting flags|method \w+ not allowed)/,
      / \| text \| "(Invalid (check|Service Meta|value for enable)|Status for checks)/,
      / \| text \| "(No service registered|unknown service ID)/,
      / \| text \| "rpc error making call: (missing session|Failed to create boolean|failed (session lookup|inserting check))/,
      /^PUT txn .*\.What \| "failed (to check|session check)/,
      /^GET nothing \| (text|headers\.content-type) \|/,
    ],
  },
  {
    subject: "the method `OPTIONS`",
    consul: "answered, and listed in `Allow`",
    dister: "405",
    reason: "this port is not for browsers",
    lines: [/^OPTIONS kv\/a \| status \| 200 \| 405$/, / \| headers\.allow \| "OPTIONS,(.*)" \| "\1"$/],
  },
  {
    subject: "the error for an invalid filter",
    consul: "has the headers of a blocking query",
    dister: "has none",
    reason: "an error has no result",
    lines: [/filter=\S+ \| headers\.x-consul-\w+ \| ("false"|"\(number\)") \| missing$/],
  },
];

const DNS: Difference[] = [
  {
    subject: "weights in SRV records",
    consul: "as registered",
    dister: "scaled to 65,535, unless `Dns.plainWeights` is set",
    reason: "HAProxy divides them by 256",
    lines: [/^DNS SRV .*\.data\.weight \| 10? \| 65535$/],
  },
  {
    subject: "SRV target of an instance without `Address`",
    consul: "`NODE.node.dc1.consul`",
    dister: "`HEX.addr.dc1.consul`, with the same address",
    reason: "it also resolves for a caller that may not read nodes",
    lines: [/^DNS SRV \S+ \| \w+\[.*\]\.(data\.target|name) \| "\w+\.node\.dc1\.consul" \| "\w+\.addr\.dc1\.consul"$/],
  },
  {
    subject: "metadata of nodes in DNS",
    consul: "TXT records in the additional section of most answers",
    dister: "only for a question for TXT or ANY",
    reason: "more addresses fit into an answer",
    lines: [/^DNS .* \| additionals\[TXT .* \| missing$/],
  },
  {
    subject: "TXT of a service; AAAA of an alias or `addr` with an IPv4 address",
    consul: "A records",
    dister: "no records",
    reason: "an answer has the type of its question",
    lines: [
      /^DNS (TXT site\.service|AAAA alias\.service|AAAA 7f000002\.addr\.dc1)\.consul \| (answers\[A |authorities\[SOA\])/,
    ],
  },
  {
    subject: "a node without a record of the type",
    consul: "an empty answer",
    dister: "an empty answer with the SOA record",
    reason: "RFC 2308",
    lines: [/^DNS \w+ node2\.node\.consul \| authorities\[SOA\] \| missing \|/],
  },
  {
    subject: "`consul.`, `service.consul.`, and an invalid `addr`",
    consul: "NXDOMAIN, NXDOMAIN, and no records",
    dister: "no records, no records, and NXDOMAIN",
    reason: "NXDOMAIN also denies all names below (RFC 8020)",
    lines: [
      /^DNS A (service\.)?consul \| status \| "NXDOMAIN" \| "NOERROR"$/,
      /^DNS A zz\.addr\.consul \| status \| "NOERROR" \| "NXDOMAIN"$/,
    ],
  },
  {
    subject: "name servers of the domain",
    consul: "the servers",
    dister: "`ns.consul`, the node that answers",
    reason: "only nodes with `Dns.port` answer",
    lines: [/^DNS (SOA|NS) consul \| \w+\[(NS|A) /],
  },
  {
    subject: "other domains, and unknown addresses",
    consul: "forwarded to `recursors`, or SERVFAIL",
    dister: "REFUSED",
    reason: "dister is no resolver",
    lines: [/^DNS (A other\.invalid|PTR 99\.\S+) \| status \| "SERVFAIL" \| "REFUSED"$/],
  },
];

/** All differences that the comparison finds; `pnpm docs:update` writes them into the reference. */
export const DIFFERENCES: readonly Difference[] = [
  ...OUT_OF_SCOPE,
  ...KEYS,
  ...SESSIONS,
  ...SERVICES,
  ...FIELDS,
  ...ERRORS,
  ...DNS,
];
