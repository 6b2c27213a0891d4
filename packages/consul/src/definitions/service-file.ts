import { DisterError, isDisterError, type ServiceSpec } from "@dister/types";
import { isLoopback, writtenAddress } from "@dister/types/internal/addresses";
import { ConsulError } from "../base/errors.ts";
import { Fields } from "../base/fields.ts";
import { type CheckDefinition, type CheckInput, checkDefinitionOf, checksIn } from "./check-definition.ts";
import { Draft } from "./draft.ts";

export interface ImportedServices {
  /** The imported services, each with one instance. */
  readonly services: readonly ServiceSpec[];
  /** The paths of the fields that were left out because dister has no equivalent. Some are followed by a reason. */
  readonly omitted: readonly string[];
}

/**
 * Translates a configuration file of a Consul agent, or the body of a registration.
 * @param file - its parsed JSON.
 * @param address - the address of the agent's machine. It is used for services without an address, and replaces loopback in
 * checks. Default: the address of each service.
 * @throws DisterError `DISTER_ERR_INVALID`.
 */
export function servicesOfFile(file: unknown, address?: string): ImportedServices {
  const root = new Fields(file);
  const listed = [...root.objects("service"), ...root.objects("services")];
  const separate = listed.length === 0 ? [] : checksIn(root).map(([check]) => check);
  /** For each check that is left out, by its path, the reason. */
  const refused = new Map(separate.map(({ path }) => [path, "it belongs to no service of this file"]));
  const services = (listed.length === 0 ? [root] : listed).map((fields) => {
    const machine = address ?? fields.text("address");
    if (machine === undefined) {
      throw new DisterError("DISTER_ERR_INVALID", {
        field: fields.pathOf("address"),
        got: "nothing",
        allowed: "an address, or --address",
      });
    }
    const draft = Draft.ofService(fields, { name: machine, address: machine }, "Name");
    const own = separate.filter((check) => check.text("service_id") === (fields.text("id") ?? fields.text("name")));
    const checks = [...checksIn(fields), ...own.map((check) => [check, check.text("name") ?? check.path] as const)];
    draft.setChecks(
      checks.flatMap(([check, id]): CheckDefinition[] => {
        refused.delete(check.path);
        try {
          const definition = checkDefinitionOf(check, id);
          return [{ ...definition, check: movedTo(machine, definition.check) }];
        } catch (error) {
          if (!isDisterError(error)) throw error;
          refused.set(check.path, error.message);
          return [];
        }
      }),
    );
    const [first] = checks[0] ?? [];
    if (first !== undefined && draft.given.length === 0) {
      throw new ConsulError(
        400,
        `service ${draft.service} would always pass without its checks: ${refused.get(first.path)}`,
      );
    }
    return draft.validated();
  });
  const unread = root.unread().filter((path) => ![...refused.keys()].some((check) => path.startsWith(`${check}.`)));
  return { services, omitted: [...[...refused].map(([path, reason]) => `${path} (${reason})`), ...unread] };
}

/**
 * Replaces a loopback address in a check with `address`. The servers run these checks, so loopback would mean the wrong machine.
 */
function movedTo(address: string, check: CheckInput): CheckInput {
  const { host, url } = check;
  if (typeof host === "string" && isLoopback(host)) return { ...check, host: address };
  const parsed = typeof url === "string" ? URL.parse(url) : null;
  if (parsed === null || !isLoopback(parsed.hostname)) return check;
  parsed.hostname = writtenAddress(address);
  return { ...check, url: parsed.href };
}
