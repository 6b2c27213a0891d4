import { DisterError, ROLE } from "@dister/types";
import type { RoleName } from "@dister/types/internal";

/** What a new node needs to join. */
export interface JoinToken {
  readonly role: RoleName;
  /** The name that the node must have. */
  readonly name?: string | undefined;
  /** For a reusable invitation: the prefix that the node's name must have. */
  readonly prefix?: string | undefined;
  /** Fingerprint of the CA, by which the node recognizes the servers. */
  readonly authority: string;
  /** The token of the invitation. */
  readonly secret: string;
  /** The API addresses of the servers, as `host:port`. */
  readonly servers: readonly string[];
}

const START = "dister_join_";
/** Marks the end of the text, so that a truncated token is not mistaken for a token with different addresses. */
const END = ".";
const FIELDS = /^(\w+)(?::([\w.-]+)(\*?))? ([\w-]{43}) (\w[\w-]+)((?: [\w.[\]:-]+:\d{1,5})+) \.$/;

/** Encodes a join token as a single word that needs no quotes in a shell. */
export function formatJoinToken({ role, name, prefix, authority, secret, servers }: JoinToken): string {
  const node = [role, prefix ? `${prefix}*` : name].filter(Boolean).join(":");
  return START + Buffer.from([node, authority, secret, ...servers, END].join(" ")).toString("base64url");
}

/** @throws DisterError `DISTER_ERR_INVALID`. The error does not quote the text, which may be a secret. */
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
