import type { Client, NewToken } from "@dister/client";
import { DisterError } from "@dister/types";
import { type Amounts, isHexId, RESOURCE_NAMES, type Rule, type TokenView } from "@dister/types/internal";
import { type Command, InvalidArgumentError } from "commander";
import { DAEMON_FLAGS, forDaemon } from "../backup/commands.ts";
import type { Applications } from "../session/applications.ts";
import { accumulating, DAY_MS, durationOption, readList, readNonEmpty, repeatable } from "../session/arguments.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { CommandError, refused } from "../terminal/failure.ts";
import { done, type Reply } from "../terminal/output.ts";
import { formatTable } from "../terminal/table.ts";
import { sinceText } from "../terminal/units.ts";
import { listAudit } from "./audit.ts";
import { quotaTexts, readQuota } from "./quotas.ts";
import { addRules, setRole } from "./role-changes.ts";
import { ruleNotes, withNotes } from "./rule-notes.ts";
import { ownersTable } from "./usage-table.ts";

const RULES =
  "kv:read, kv:write, service:read, service:write, agent, each optionally with a name, which is a prefix if it ends in * / . : - or _; checks, observe, operate, admin; run SERVICE, deploy SERVICE";
const QUOTA = `Override the default quota of the owner, such as bytes=200MiB,leases=20000. Resources: ${RESOURCE_NAMES.join(", ")}`;

interface QuotaOption {
  readonly quota?: Partial<Amounts>;
}

interface RoleOptions extends QuotaOption {
  readonly force?: boolean;
}

interface CreateOptions extends QuotaOption {
  readonly roles?: readonly string[];
  readonly ttl?: number;
  readonly run?: readonly string[];
  readonly deploy?: readonly string[];
}

export function addToken(program: Command, session: Session, applications: Applications): void {
  const token = program.command("token").description("Create, list, and revoke tokens");
  token
    .command("bootstrap")
    .description("Create the first token and turn access control on; run it once, on a server")
    .addHelpText("after", examples("dister token bootstrap > root.token"))
    .action(() => session.write(async ({ client }) => created(await client.tokens.bootstrap())));
  token
    .command("create")
    .description("Create a token and print it")
    .argument("<name>", "Who uses the token; tokens with the same name count as one owner")
    .argument("[rule...]", RULES)
    .option("--roles <names>", "Roles, comma-separated", readList)
    .addOption(durationOption("--ttl", "Time until it expires, such as 90d (default: never)", 1_000, 3_650 * DAY_MS))
    .option("--quota <amounts>", QUOTA, accumulating(readQuota))
    .option("--run <service>", "Let a machine run this service; repeatable", repeatable(readNonEmpty))
    .option("--deploy <service>", "Let a pipeline deploy this service; repeatable", repeatable(readNonEmpty))
    .option("--with-keys", "With --run: add the private keys of the service, for dister run --install --stdin")
    .addHelpText(
      "after",
      examples(
        "dister token create shop 'kv:read shop/' 'kv:write shop/' > shop.token",
        "dister token create shop-vm2 --run shop > shop.token",
        "dister token create pipeline --deploy shop",
      ),
    )
    .action((name: string, rules: Rule[], { withKeys, ...options }: CreateOptions & { withKeys?: boolean }) => {
      if (options.run && options.deploy) throw new InvalidArgumentError("--run and --deploy need separate tokens");
      if (withKeys && !options.run) throw new InvalidArgumentError("--with-keys requires --run");
      return session.write(async ({ client }) => {
        const keys = withKeys && (await applications.keyLine(options.run!, session.io.env, client));
        const { run = [], deploy = [] } = options;
        const reply = await createToken(client, name, [...applications.tokenRules({ run, deploy }), ...rules], options);
        return keys ? { ...reply, data: { ...(reply.data as NewToken), keys }, text: `${reply.text} ${keys}` } : reply;
      });
    });
  token
    .command("ls")
    .description("List the tokens")
    .addHelpText("after", examples("dister token ls"))
    .action(() =>
      session.read(async ({ client }) => {
        const data = await client.tokens.list();
        const rows = data.map((one) => [
          one.id,
          one.name,
          sinceText(one.expires ?? undefined),
          one.roles,
          one.invitation ? invitationTexts(one.invitation) : one.rules,
          quotaTexts(one),
        ]);
        return { data, text: table(["Id", "Name", "Expires", "Roles", "Rules", "Quota"], rows) };
      }),
    );
  token
    .command("self")
    .description("Show the rules and the quota of the current token")
    .addHelpText("after", examples("DISTER_TOKEN_FILE=shop.token dister token self"))
    .action(() =>
      session.read(async ({ client }) => {
        const data = await client.tokens.self();
        const rules = table(["Id", "Name", "Rules"], [[data.id ?? "", data.name, data.rules]]);
        return { data, text: `${rules}\n\n${ownersTable([data.usage])}` };
      }),
    );
  token
    .command("rm")
    .description("Revoke a token")
    .argument("<token>", "Its id, or its name if no other token has that name")
    .addHelpText("after", examples("dister token rm 3F2A9C0D41B7E865", "dister token rm pipeline"))
    .action((given: string) =>
      session.write(async ({ client, write }) => {
        const id = isHexId(given.toUpperCase()) ? given.toUpperCase() : await idOfName(client, given);
        return removed("token", id, await client.tokens.revoke([id], write));
      }),
    );
  forDaemon(token.command("reset").description("Create a token with all rights; run it on a stopped server"))
    .argument("[flags...]", DAEMON_FLAGS)
    .addHelpText("after", examples("dister token reset --SavePath=/var/lib/dister > root.token"))
    .action((flags: string[]) => session.daemon(["token-reset", ...flags]));
}

async function idOfName(client: Client, name: string): Promise<string> {
  const ids = (await client.tokens.list()).filter((token) => token.name === name).map(({ id }) => id);
  if (ids.length === 1) return ids[0]!;
  if (ids.length > 1) throw refused(`${ids.length} tokens have that name. Give one of their ids: ${ids.join(", ")}`);
  // The argument is not quoted, because it may be the secret of a token.
  throw new CommandError(
    "DISTER_ERR_KEY_NOT_FOUND",
    'no token has that name or id; see "dister token ls"',
    EXIT.notFound,
  );
}

export function addRole(program: Command, session: Session): void {
  const role = program.command("role").description("Manage roles, which are named lists of rules");
  role
    .command("set")
    .description("Create a role, or replace its rules and its quota")
    .argument("<name>", "Name of the role; the role anonymous applies to local requests without a token")
    .argument("<rule...>", RULES)
    .option("--quota <amounts>", QUOTA, accumulating(readQuota))
    .option("--force", "Without --quota: drop the quota of the role")
    .addHelpText("after", examples("dister role set shop 'kv:read shop/' 'service:write shop-'"))
    .action((name: string, rules: Rule[], options: RoleOptions) =>
      session.write((connection) => setRole(connection, { name, rules, ...options }, session)),
    );
  role
    .command("add")
    .description("Add rules to a role, or create it; its other rules and its quota stay")
    .argument("<name>", "Name of the role")
    .argument("<rule...>", RULES)
    .addHelpText("after", examples("dister role add anonymous 'service:read web'"))
    .action((name: string, rules: Rule[]) => session.write((connection) => addRules(connection, { name, rules })));
  role
    .command("ls")
    .description("List the roles")
    .addHelpText("after", examples("dister role ls"))
    .action(() =>
      session.read(async ({ client }) => {
        const data = await client.roles.list();
        return {
          data,
          text: table(
            ["Name", "Rules", "Quota"],
            data.map((one) => [one.name, one.rules, quotaTexts(one)]),
          ),
        };
      }),
    );
  role
    .command("rm")
    .description("Remove a role that no token uses")
    .argument("<name>")
    .addHelpText("after", examples("dister role rm anonymous"))
    .action((name: string) =>
      session.write(async ({ client, write }) => removed("role", name, await client.roles.remove([name], write))),
    );
}

export function addAudit(program: Command, session: Session): void {
  program
    .command("audit")
    .description("List the newest audit records of one server")
    .addHelpText("after", examples("dister audit --api http://10.0.0.2:4168"))
    .action(() => session.read(({ client }) => listAudit(client)));
}

async function createToken(client: Client, name: string, rules: Rule[], options: CreateOptions): Promise<Reply> {
  const { roles = [], ttl, quota } = options;
  const token = await client.tokens.create({ name, rules, roles, ...(quota && { quota }), ...(ttl && { ttlMs: ttl }) });
  return withNotes(created(token), await ruleNotes(client, { given: rules, stored: token.rules }));
}

/** Returns the reply for a new token. Only the secret goes to standard output, so that it can be redirected to a file. */
function created(data: NewToken): Reply {
  return { data, text: data.secret, note: `created token ${data.id} for ${data.name}; it is not shown again` };
}

/**
 * Returns the reply for a removal. Throws if nothing was removed, so that a mistyped name does not look like a successful
 * revocation.
 */
function removed(field: string, got: string, result: { readonly changed: number }): Reply {
  if (result.changed > 0) return done(result);
  throw new DisterError(
    "DISTER_ERR_INVALID",
    { field, got, allowed: `one of dister ${field} ls` },
    { message: `there is no ${field} ${got}. List the ${field}s with "dister ${field} ls"` },
  );
}

function table(titles: readonly string[], rows: readonly (readonly (string | readonly string[])[])[]): string {
  return formatTable(
    titles.map((title) => ({ title })),
    rows.map((row) => row.map((cell) => [cell].flat().join(", ") || "-")),
  );
}

/** Describes what an invitation is valid for. The token list shows this in the column for rules, because an invitation has none. */
function invitationTexts({ name, services, reusable }: NonNullable<TokenView["invitation"]>): string[] {
  const names = reusable ? `reusable for ${name ?? ""}*` : `once for ${name ?? "any name"}`;
  return [names, ...services.map((service) => `service ${service}`)];
}
