// `dister service add NAME ADDRESS`, which registers one instance from options.

import type { CheckDefinition, Client, Instance, InstanceDefinition } from "@dister/client";
import { withoutField } from "@dister/client/internal";
import { type CommandOptions, commandLine, formatDuration } from "@dister/model/text";
import { isDisterError } from "@dister/types";
import { CHECK_TYPE_NAMES, CHECK_TYPES, joinMeta, joinTags, NO_REVISION } from "@dister/types/internal";
import { writtenAddress } from "@dister/types/internal/addresses";
import type { Connection } from "../session/connection.ts";
import {
  assertNothingOmitted,
  changedMeanwhile,
  goneItems,
  isChangedMeanwhile,
  type Omission,
  replaced,
} from "../session/replacement.ts";
import type { Session } from "../session/session.ts";
import { refused } from "../terminal/failure.ts";
import { type Reply, warn } from "../terminal/output.ts";
import { serviceWithRevisions } from "./services.ts";

/** The types of checks that need only the address of the instance. */
export const ADDRESS_CHECKS: readonly string[] = CHECK_TYPE_NAMES.filter((type) =>
  CHECK_TYPES[type].needs.every((field) => field === "host" || field === "port"),
);

const DEFAULT_WEIGHT = 100;
/** The fields of a stored instance or check that a node sets by itself. */
const OF_THE_NODE = ["id", "member", "inUse", "state", "lastResort", "since", "zone", "loopback", "revision"];

export interface AddRequest {
  readonly name: string;
  readonly instance: InstanceDefinition & { host: string; port: number; checks: readonly CheckDefinition[] };
  /** False if the check of `instance` is the default. */
  readonly isCheckGiven: boolean;
  readonly force: boolean;
}

/** @throws CommandError if the instance exists, and has settings that the options leave out. */
export async function addInstance(
  { client, write }: Connection,
  request: AddRequest,
  session: Session,
): Promise<Reply> {
  const { name, instance, force } = request;
  const address = writtenAddress(instance.host, instance.port);
  const id = instance.id ?? address;
  const { old, revision, isUnread } = await registeredInstance(client, { name, id, force });
  const omissions = old === undefined ? [] : [...omittedFields(old, instance), ...omittedChecks(old, request)];
  const otherWay = `edit the output of "${commandLine("service get", name)}", and pass that file to "dister service add"`;
  if (!force) assertNothingOmitted({ record: `the instance ${id} of ${name}`, omissions, otherWay }, session);

  const register = (more?: InstanceDefinition) =>
    client.services.register({ name, instances: [{ ...instance, ...more }] }, write);
  const result = await register(revision === undefined ? {} : { revision })
    .catch(withoutField("revision", register))
    .catch((error: unknown) => {
      if (!isUnread || !isChangedMeanwhile(error)) return changedMeanwhile(error);
      throw refused(
        `${id} is registered with other settings, which this token cannot read. To replace them, add --force`,
      );
    });
  const oldAddress = old?.host === undefined ? address : writtenAddress(old.host, old.port ?? null);
  if (oldAddress !== address) warn(session.io, `this has replaced the instance with the same id at ${oldAddress}`);
  if (old?.state === "draining" || old?.state === "maintenance")
    warn(
      session.io,
      `${id} stays in the state ${old.state} until "${commandLine("service drain", name, id, { off: true })}"`,
    );
  return replaced(result, [
    ...omissions.map(({ what }) => what),
    ...goneItems("tag", old?.tags ?? [], instance.tags),
    ...goneItems("meta", Object.keys(old?.meta ?? {}), instance.meta && Object.keys(instance.meta)),
  ]);
}

/** A token that may write the service but not read it replaces an instance with other settings only by force. */
async function registeredInstance(
  client: Client,
  { name, id, force }: { readonly name: string; readonly id: string; readonly force: boolean },
): Promise<{ old?: Instance | undefined; revision?: string | undefined; isUnread?: true }> {
  try {
    const service = await serviceWithRevisions(client, name, { consistency: "linearizable" });
    const old = service?.instances.find((instance) => instance.id === id);
    return { old, revision: old === undefined ? NO_REVISION : old.revision };
  } catch (error) {
    if (!isDisterError(error, "DISTER_ERR_DENIED")) throw error;
    return { revision: force ? undefined : NO_REVISION, isUnread: true };
  }
}

function omittedFields(old: Instance, instance: AddRequest["instance"]): Omission[] {
  const { weight, tags = [], meta = {} } = old;
  const isDefault = {
    weight: weight === DEFAULT_WEIGHT,
    tags: tags.length === 0,
    meta: Object.keys(meta).length === 0,
  };
  const options = {
    weight: { weight },
    // The option drops the white space around a tag.
    ...(tags.every((tag) => tag !== "" && tag === tag.trim()) && { tags: { tag: joinTags(tags) } }),
    meta: { meta: joinMeta(meta) },
  };
  return omitted(old, instance, options).filter(({ what }) => Reflect.get(isDefault, what) !== true);
}

function omittedChecks({ checks }: Instance, { instance, isCheckGiven }: AddRequest): Omission[] {
  const [old, ...further] = checks;
  const [check] = instance.checks;
  // `--check none` asks for the removal of all checks.
  if (check === undefined) return [];
  if (old === undefined) return isCheckGiven ? [] : [{ what: "no check", keep: { check: "none" } }];
  const { type, url, ...settings } = old;
  const { intervalMs = 0, method = "", body = "", redirects, verify } = settings;
  const isHttp = (isCheckGiven ? check.type : type) === "http";
  // The stars that stand for a stored secret, in `url` and `body`, keep that secret.
  const options = {
    intervalMs: { interval: formatDuration(intervalMs) },
    ...(isHttp && { method: { method }, body: { body }, redirects: { redirects } }),
    ...(isHttp && verify === false && { verify: { "tls-skip-verify": true } }),
  };
  const value = type === "http" ? url : ADDRESS_CHECKS.find((one) => one === type);
  const kind = { what: `${type} check`, keep: value === undefined ? undefined : { check: value } };
  return [
    ...(isCheckGiven || type === check.type ? [] : [kind]),
    ...omitted(settings, check, options).map(({ what, keep }) => ({
      what: keep ? `--${Object.keys(keep)[0]}` : `${what} of the check`,
      keep,
    })),
    ...further.map((one) => ({ what: `further ${one.type} check` })),
  ];
}

/** Returns the fields that only `old` has, each with its arguments from `options`. */
function omitted(old: object, given: object, options: Readonly<Record<string, CommandOptions>>): Omission[] {
  return Object.keys(old)
    .filter((field) => !OF_THE_NODE.includes(field) && Reflect.get(given, field) === undefined)
    .map((what) => ({ what, keep: options[what] }));
}
