// What the marker test runs for each command, in this order. Each line runs in a shell, for text and with `--json`, or in a sample for one of them.
// `$N` is another number in each run. `$FLAG` is empty, except in further runs with `--show-values`, which must show the marker.

export interface Row {
  readonly line: string;
  /** Default: the command succeeds. */
  readonly fails?: RegExp;
  /** The user has asked for values, so the plain marker must appear. */
  readonly asks?: true;
  /** The command changes a version. Its JSON names the variables, but has no values even with `--show-values`. */
  readonly changes?: true;
  /** The command runs until a signal, which it gets after this output. */
  readonly until?: RegExp;
}

const asks = (line: string): Row => ({ line, asks: true });
const changes = (line: string): Row => ({ line, changes: true });
const fails = (line: string, pattern: RegExp): Row => ({ line, fails: pattern });

const SCRATCH = "dister kv put tmp/env DB=$PLAIN$N;";
const SCRATCH_SERVICE = "dister env set tmp DB=$PLAIN$N;";
const EDITOR = "sed -i.old s/DB=/DB=$N/";
const SERVICE = `echo '[{"name":"db","node":[{"id":"a","host":"127.0.0.1","checks":[]}]}]' > db.json; dister addservice db.json;`;

/** These commands change the machine or need a stopped node. Only their usage errors are tested. */
export const NOT_RUN = ["init", "join", "leave", "up", "recover", "node reset", "token reset", "snapshot restore"];

export const ROWS: Readonly<Record<string, readonly (Row | string)[]>> = {
  deploy: [
    changes("dister deploy shop r$N DB=$PLAIN$N --dry-run $FLAG"),
    fails("dister deploy shop DB=$PLAIN", /name of a release/),
    changes("dister deploy tmp r$N DB=$PLAIN$N --force $FLAG"),
    fails("echo DB=$PLAIN | dister deploy tmp r$N --file -", /must contain settings/),
    fails("printf 'service: tmp\\nenv: {DB: %s}' $PLAIN | dister deploy tmp r$N --file -", /no variables/),
    fails("printf 'service: tmp\\nenv: {DB: %s' $PLAIN | dister deploy tmp r$N --file -", /input:2/),
    fails("dister deploy cart r$N", /conflict|running/i),
    fails(`dister deploy shop r$N --soak 0 --verify 'echo $PLAIN; false'`, /verify: \[DB\]/),
  ],
  rollback: [
    changes(`${SCRATCH_SERVICE} dister env set tmp DB=$PLAIN; dister rollback tmp $FLAG`),
    "dister deploy shop r$N --soak 0; dister rollback shop",
    changes(
      "dister env set shop DB=$PLAIN$N --force; dister rollback shop --local --dry-run $FLAG; dister rollback shop",
    ),
  ],
  // The local rollback makes the machine disagree with the cluster about a variable.
  reconcile: [
    changes(`dister env set shop DB=$PLAIN$N --force; dister rollback shop --local
    until ! dister reconcile shop $FLAG; do :; done; dister reconcile shop --take "$(hostname -s)-vm1"`),
  ],
  scale: ["dister scale shop web=1", fails("dister scale shop DB=$PLAIN", /TYPE=COUNT/)],
  "env ls": ["dister env ls shop $FLAG"],
  "env purge": [`${SCRATCH_SERVICE} dister env purge tmp`, "dister env purge shop --dry-run"],
  "env get": [
    asks("dister env get shop DB"),
    "dister env get shop RELEASE",
    fails("dister env get shop DB=$PLAIN", /no variable/),
  ],
  exec: [
    `$WITHOUT_ROOT dister exec shop -- sh -c 'test "$DB $VAULT" = "$PLAIN $SEALED"'`,
    fails("$WITHOUT_ROOT dister exec shop -- ./missing", /missing/),
  ],
  logs: [fails("dister logs shop", /not installed/)],
  console: ["dister console --no-open"],
  relay: ["dister relay < /dev/null"],
  destroy: ["dister destroy shop --dry-run", "dister env set doomed DB=$PLAIN$N; dister destroy doomed --yes"],
  "env unset": [
    changes(`${SCRATCH_SERVICE} dister env unset tmp DB $FLAG`),
    fails("dister env unset shop DB=$PLAIN", /name of a variable/),
  ],
  "env import": [
    changes("echo DB=$PLAIN$N | dister env import tmp $FLAG"),
    "echo VAULT=$SEALED | dister env import shop --secret VAULT --soak 0",
    fails(`echo '{"DB":'$PLAIN | dister env import tmp`, /invalid JSON/),
    fails("echo $PLAIN | dister env import tmp", /line 1/),
    fails('dister env import tmp "A=1\nDB=$PLAIN"', /cannot read the file/),
  ],
  "keypair create": ["dister keypair create shop"],
  "keypair rotate": ["dister keypair rotate shop"],
  "keypair export": ["dister keypair export shop"],
  "keypair import": [
    "FORMAT= dister keypair export shop | dister keypair import",
    fails("echo $SEALED | dister keypair import", /line/),
  ],
  // These two change no plain value, so `--show-values` has none to show.
  restart: ["dister restart shop --soak 0 --show-values"],
  "env reseal": ["dister keypair rotate shop; dister env reseal shop --soak 0 --show-values"],
  "keypair purge": ["dister keypair purge shop"],
  "env set": [
    changes("dister env set shop DB=$PLAIN$N --dry-run $FLAG"),
    fails("dister env set DB=$PLAIN A=1", /name the service/),
    fails("dister env set shop DB= $PLAIN", /NAME=VALUE/),
    fails("dister env set shop --secret VAULT=$SEALED", /--secret|name/),
    fails("dister env set shop CRASH=$N --soak 0", /cannot log in with \[DB\] and \[VAULT\]/),
  ],
  "rollout status": ["dister rollout status shop; dister rollout status cart"],
  "rollout route": ["dister rollout route shop /orders/12"],
  "rollout abort": [fails("dister rollout abort shop", /no rollout/)],
  "rollout dismiss": [fails("dister rollout dismiss shop", /to dismiss/)],
  "rollout accept": [fails("dister rollout accept shop", /baking/), fails("dister rollout accept cart", /running/)],
  history: ["dister history shop; dister history cart"],
  run: [fails("dister run shop --count DB=$PLAIN -- true", /integer/)],
  "kv get": [
    asks("dister kv get shop/env"),
    asks("dister kv get @deploy/cart/now/trial --meta"),
    "dister kv get shop/env --subscribers",
    "dister kv get @deploy/shop/rollouts/000000001",
  ],
  "kv put": [
    SCRATCH,
    fails("dister kv put shop/env DB=$PLAIN --if-absent", /ERROR|CONFLICT/),
    fails("dister kv put tmp/env DB= $PLAIN", /too many/),
  ],
  "kv edit": [
    `${SCRATCH} VISUAL="${EDITOR}" dister kv edit tmp/env $FLAG`,
    asks("VISUAL=cat dister kv edit shop/env"),
    // The editor inherits no token, and this one needs it to change the key meanwhile.
    fails(
      `export -p | grep DISTER_TOKEN > editor; echo '${SCRATCH} ${EDITOR} "$1"' >> editor; VISUAL="sh editor" dister kv edit tmp/env`,
      /Meanwhile/,
    ),
    fails(`VISUAL="sed -i.old s/:./:/" dister kv edit forms/json`, /no longer is/),
  ],
  "kv incr": [fails("dister kv incr shop/env", /integer/)],
  "kv purge": ["dister kv put gone/env DB=$PLAIN$N; dister kv rm gone/env; dister kv purge gone/env"],
  "kv rollback": ["dister kv rollback tmp/env"],
  "kv rm": [`${SCRATCH} dister kv rm tmp/env`, `${SCRATCH} dister kv rm --prefix tmp/`],
  "kv ls": ["dister kv ls $FLAG", "dister kv ls @deploy/ $FLAG"],
  watch: [
    { line: "exec dister watch --prefix '' $FLAG", until: /put shop\/env|"progress"/ },
    { line: "exec dister watch --key shop/env $FLAG", until: /put/ },
    { line: "exec dister watch --key @deploy/cart/now/trial", until: /put/ },
    { line: "exec dister watch --service", until: /shop .*vm1|"progress"/ },
  ],
  "kv history": [
    "for key in shop/env tmp/env broken/env @deploy/cart/now/trial forms/bytes; do dister kv history $key $FLAG; done",
  ],
  "kv diff": [
    'for key in shop/env tmp/env broken/env forms/broken-json; do dister kv diff $key $FLAG || test -z "$FLAG"; done',
  ],
  "kv export": [asks("FORMAT= dister kv export"), "dister kv export keys$N.jsonl"],
  "kv import": [
    `${SCRATCH} echo '{"key":"tmp/env","value":"DB='$PLAIN'"}' | dister kv import $FLAG`,
    fails("echo DB=$PLAIN | dister kv import", /invalid JSON/),
    fails(`echo '{"key":"tmp/env","value":"db='$PLAIN'","encoding":"base64"}' | dister kv import`, /base64/),
  ],
  txn: [
    `echo '{"then":[{"op":"get","key":"shop/env"}]}' | dister txn $FLAG`,
    fails(`echo '{"then":[{"op":"put","key":"tmp/env","value":"","typo":"DB='$PLAIN'"}]}' | dister txn`, /invalid/),
  ],
  kvs: ["dister kvs $FLAG"],
  getkv: [asks("dister getkv shop/env")],
  addkv: ["dister addkv tmp/env DB=$PLAIN"],
  delkv: ["dister delkv tmp/env"],
  "snapshot save": ["dister snapshot save backup --force"],
  "snapshot inspect": ["dister snapshot inspect backup"],
  "snapshot keys": [asks("FORMAT= dister snapshot keys backup")],
  "service get": ["dister service get cart; dister service get shop --table"],
  "service checks": ["dister service checks shop; dister service checks cart"],
  "service add": ["dister service add db 127.0.0.1:1"],
  "service import": [fails("echo DB=$PLAIN > wrong.json; dister service import wrong.json", /JSON/)],
  addservice: [SERVICE, fails("dister addservice wrong.json", /JSON/)],
  "service drain": ["dister service drain db a"],
  "service rm": [`${SERVICE} dister service rm db`],
  delservice: [`${SERVICE} dister delservice db`],
  getservice: ["dister getservice shop"],
  "service balance": ["dister service balance shop --explain"],
  balance: ["dister balance shop --explain"],
  lock: ["dister lock job -- true"],
  elect: ["dister elect job -- true"],
  "lock release": ["dister lock release job"],
  "token bootstrap": [fails("dister token bootstrap", /token/)],
  "token create": ["dister token create ci$N --deploy shop"],
  "token rm": [fails("dister token rm DB=$PLAIN", /token/)],
  "role set": ["dister role set readers kv:read"],
  "role add": ["dister role add readers kv:read"],
  "role rm": ["dister role set readers kv:read; dister role rm readers"],
  "owner rm": ["dister owner rm root --dry-run"],
  "node add": [fails("dister node add 127.0.0.1:1", /127/)],
  addnode: [fails("dister addnode 127.0.0.1:1", /127/)],
  "node drain": ["dister node drain node1 --wait 0; dister node resume node1 --wait 0"],
  "node resume": ["dister node resume node1 --wait 0"],
  "node rm": [fails("dister node rm node1", /./)],
  delnode: [fails("dister delnode node1", /./)],
  "leader transfer": [fails("dister leader transfer node9", /node9/)],
  invite: [fails("dister invite", /init/)],
  "cert rotate": [fails("dister cert rotate", /init/)],
  completion: ["dister completion zsh --line 'dister kv get shop/'"],
  ...Object.fromEntries(
    [
      ...["ps", "status", "nodes", "services", "version", "help", "audit", "upgrade finish", "token self"],
      ...["service", "lock", "lease", "node", "token", "role", "owner"].map((group) => `${group} ls`),
    ].map((command) => [command, [`dister ${command}`]]),
  ),
};
