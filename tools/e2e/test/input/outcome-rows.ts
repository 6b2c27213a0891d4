// What each command must do where it cannot succeed, or has nothing to act on. outcomes.e2e.test.ts runs these rows.

/** A command line with its exit code, and what it must say. A line that names `dister` or `disterd` runs in a shell. */
export type Case = readonly [line: string, code: number, says: RegExp];

export interface Row {
  /** The arguments of a correct call. It must fail without a node, a majority, or the right. Default: the command needs no node. */
  readonly call?: string;
  /** The call needs no majority, because one node answers it. */
  readonly isLocal?: true;
  /** The call needs no right. */
  readonly isOpen?: true;
  /** The call outlasts an outage, and says this meanwhile. */
  readonly waits?: RegExp;
  /** Misspelled names, empty input, and full disks. */
  readonly cases?: readonly Case[];
}

/** These commands have tests of their own: those of deploys, and `up`. */
export const OTHERS = [
  ...["deploy", "env", "rollback", "history", "scale", "restart", "ps", "logs", "exec", "run", "rollout", "reconcile"],
  ...["destroy", "keypair", "up"],
];

export const FILES = {
  empty: "",
  "list.json": "[]",
  "keys.jsonl": '{"key":"a","value":"1"}\n',
  "txn.json": '{"then":[{"op":"delete","key":"typo"}]}',
  "service.json": '{"name":"db","node":[{"host":"127.0.0.1","port":1,"type":"tcp"}]}',
  "consul.json": '{"service":{"name":"db","address":"127.0.0.1","port":1}}',
};

const call = (args: string, ...cases: Case[]): Row => ({ call: args, cases });
const local = (args: string, ...cases: Case[]): Row => ({ call: args, cases, isLocal: true });
const offline = (...cases: Case[]): Row => ({ cases });
const lostOutput = (line: string): Case => [`${line} > /dev/full`, 74, /^.*output.*ENOSPC.*\n$/];
const fullDisk = (line: string, code = 1): Case => [`ulimit -f 0; ${line}`, code, /^(?!.*internal).*EFBIG.*\n$/];
const WAITS_FOR_LOCK = /waiting for the lock 'job'|ERROR/;

export const ROWS: Readonly<Record<string, Row>> = {
  init: offline(fullDisk("dister init --dir full --address 127.0.0.1 --base-port $BASE_PORT")),
  invite: call("", ["invite", 8, /dister init/]),
  join: offline(["join --dir new", 2, /standard input is empty/]),
  leave: offline(["leave --dir typo", 0, /there is no node here/]),
  status: call(""),
  "leader transfer": call("", ["leader transfer typo", 1, /no member/], ["dister leader transfer ''", 2, /non-empty/]),
  "upgrade finish": call(""),
  "node ls": local(""),
  "node drain": call("node1 --wait 0", ["node drain typo", 4, /no record of a machine/]),
  "node resume": call("node1 --wait 0", ["node resume typo", 4, /no record of a machine/]),
  "node add": call("127.0.0.1:1", ["node add 127.0.0.1:1", 1, /not reachable/]),
  "node rm": call("node3", ["node rm typo", 1, /invalid node/]),
  "node reset": offline(["node reset --SavePath=typo --yes", 1, /nothing to reset/]),

  "kv get": call("a", ["kv get typo", 4, /does not exist/], lostOutput("dister kv get a --raw")),
  "kv put": call("a 1", ["kv put blank -", 0, /the input is empty/]),
  "kv edit": call("a", fullDisk("VISUAL=true dister kv edit a")),
  "kv incr": call("a"),
  "kv rm": call("a", ["kv rm typo", 0, /0 of 1 existed/], ["kv rm --prefix typo", 0, /deleted 0 keys/]),
  "kv purge": call("a", ["kv purge typo", 0, /erased 0/]),
  "kv ls": call("", ["kv ls typo", 0, /empty/]),
  "kv history": call("a", ["kv history typo", 4, /does not exist/]),
  "kv diff": call("a --show-values", ["kv diff typo", 4, /does not exist/]),
  "kv rollback": call("a", ["kv rollback typo", 4, /does not exist/]),
  "kv export": call(
    "",
    ["kv export --prefix typo", 0, /exported 0 keys/],
    lostOutput("dister kv export"),
    fullDisk("dister kv export full.jsonl"),
    fullDisk("dister kv export keys/", 2),
  ),
  "kv import": call("keys.jsonl", ["kv import", 2, /contains no keys/], ["kv import empty --check", 2, /no keys/]),
  txn: call("txn.json", ["txn", 2, /invalid JSON/], ["txn txn.json", 0, /"changed": 0/]),

  "service ls": local("", ["service ls --prefix typo", 0, /no services/]),
  "service get": local("web", ["service get typo", 4, /no service named/]),
  "service checks": call("web", ["service checks typo", 4, /no service named/]),
  "service add": call("db 127.0.0.1:1", ["service add empty", 1, /invalid JSON/], ["service add list.json", 1, /of 0/]),
  "service import": call("consul.json", ["service import empty", 1, /it is empty/]),
  "service rm": call("web", ["service rm typo", 0, /0 of 1/], ["service rm web --instance typo", 0, /0 of 1/]),
  "service drain": call("web a --wait 0", ["service drain web typo", 4, /has no instance/]),
  "service balance": local("web", ["service balance typo", 4, /no service named/]),
  balance: local("web", ["balance typo", 4, /no service named/], ["balance web --tag typo", 1, /no eligible/]),

  lock: { ...call("job -- true", ["lock other -- ./typo", 127, /no such program/]), waits: WAITS_FOR_LOCK },
  "lock ls": call("", ["lock ls typo", 0, /no locks/]),
  "lock release": call("job", ["lock release typo", 0, /not held/]),
  elect: {
    ...call("job -- true", ["elect typo", 4, /has no leader/], ["elect held --", 2, /command is missing/]),
    waits: WAITS_FOR_LOCK,
  },
  "lease ls": call(""),
  watch: { ...call("--key a", lostOutput("dister watch --key a")), waits: /no answer from the cluster|ERROR/ },

  "token bootstrap": { ...call("", ["token bootstrap", 1, /already has tokens/]), isOpen: true },
  "token create": call("new kv:read", ["token create new --roles typo", 8, /requires the role/]),
  "token ls": call(""),
  "token self": { ...local(""), isOpen: true },
  "token rm": call("weak", ["token rm typo", 4, /no token has/], ["token rm 0123456789ABCDEF", 2, /there is no token/]),
  "token reset": offline(["token reset --SavePath=typo", 1, /there is no/]),
  "role set": call("new kv:read", ["role set new typo", 1, /invalid/]),
  "role add": call("new observe", ["role add new typo", 1, /invalid/]),
  "role ls": call(""),
  "role rm": call("new", ["role rm typo", 2, /there is no role/]),
  "owner ls": call(""),
  "owner rm": call("weak", ["owner rm typo", 0, /holds nothing/]),
  audit: local(""),
  "cert rotate": call("", ["cert rotate", 8, /has no CA/]),

  "snapshot save": call("new.backup", fullDisk("dister snapshot save full.backup"), [
    "dister snapshot save - > /dev/full",
    1,
    /incomplete/,
  ]),
  "snapshot inspect": offline(["snapshot inspect empty", 1, /empty file/]),
  "snapshot keys": offline(["snapshot keys backup --prefix typo", 0, /no matching keys/]),
  "snapshot restore": offline(["snapshot restore empty --SavePath=restored", 1, /empty file/]),
  recover: offline(["recover --SavePath=typo --yes", 1, /nothing to recover/]),

  console: { ...local("--no-open"), isOpen: true },
  relay: offline(["DISTER_URL=http://127.0.0.1:$CLOSED_PORT dister relay", 3, /does not answer/]),
  completion: offline(["completion typo", 2, /invalid/]),
  version: offline(lostOutput("dister version")),
  help: offline(["help typo", 2, /unknown command/]),

  nodes: local(""),
  addnode: call("127.0.0.1:1", ["addnode 127.0.0.1:1", 1, /not reachable/]),
  delnode: call("node3", ["delnode typo", 1, /invalid node/]),
  kvs: call(""),
  getkv: call("a", ["getkv typo", 4, /does not exist/]),
  addkv: call("a 1"),
  delkv: call("a", ["delkv typo", 0, /0 of 1 existed/]),
  services: local(""),
  getservice: local("web", ["getservice typo", 4, /no service named/]),
  addservice: call("service.json", ["addservice list.json", 1, /of 0/]),
  delservice: call("web", ["delservice typo", 0, /0 of 1 existed/]),
};

export const DAEMON_CASES: Readonly<Record<string, readonly Case[]>> = {
  "": [["disterd typo", 78, /unknown command/], lostOutput("disterd --help"), lostOutput("disterd --version")],
  restore: [
    ["ulimit -f 0; disterd restore --from backup --SavePath=full-disk --force", 1, /^disterd: .* failed: .*\n$/],
  ],
  inspect: [lostOutput("disterd inspect --from backup")],
  keys: [lostOutput("disterd keys --from backup")],
  recover: [['disterd recover --cfg "$RUNNING" --yes', 1, /stop the node first/]],
  reset: [['disterd reset --cfg "$RUNNING" --yes', 1, /stop the node first/]],
  "token-reset": [['disterd token-reset --cfg "$RUNNING"', 1, /stop the node first/]],
};
