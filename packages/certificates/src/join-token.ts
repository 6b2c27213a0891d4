import { DisterError, ROLE, type RoleName } from "@dister/types";

/** What a new node needs to join. */
export interface JoinToken {
  readonly role: RoleName;
  /** The name that the node must have. */
  readonly name?: string | undefined;
  /** For a reusable invitation: the start of that name. */
  readonly prefix?: string | undefined;
  /** Fingerprint of the CA, by which the node recognizes the servers. */
  readonly authority: string;
  /** The token of the invitation. */
  readonly secret: string;
  /** Addresses of their API, as `host:port`. */
  readonly servers: readonly string[];
}

const START = "dister_join_";
/** The end of the text, so that a truncated token is not taken for one with other addresses. */
const END = ".";
const FIELDS = /^(\w+)(?::([\w.-]+)(\*?))? ([\w-]{43}) (\w[\w-]+)((?: [\w.[\]:-]+:\d{1,5})+) \.$/;

/** Returns one word that needs no quotes in a shell. */
export function formatJoinToken({ role, name, prefix, authority, secret, servers }: JoinToken): string {
  const node = [role, prefix ? `${prefix}*` : name].filter(Boolean).join(":");
  return START + Buffer.from([node, authority, secret, ...servers, END].join(" ")).toString("base64url");
}

/** @throws DisterError `DISTER_ERR_INVALID`, without the text, which can be a secret. */
export function parseJoinToken(text: string): JoinToken {
  const decoded = text.startsWith(START) ? Buffer.from(text.slice(START.length), "base64url").toString() : "";
  const [, role = "", name, star, authority = "", secret = "", servers = ""] = FIELDS.exec(decoded) ?? [];
  const naming = name && (star ? { prefix: name } : { name });
  if (Object.hasOwn(ROLE, role))
    return { role: role as RoleName, ...naming, authority, secret, servers: servers.trim().split(" ") };
  const got = text.startsWith(START) ? "an incomplete or changed join token" : "another text";
  const allowed = `${START}…, as printed by dister init or dister invite`;
  throw new DisterError(
    "DISTER_ERR_INVALID",
    { field: "token", got, allowed },
    {
      message: `the join token is incomplete or was changed. Copy all of it (${START}…) from the output of dister init or dister invite`,
    },
  );
}
