import type { CatalogNode } from "@dister/model/consul-catalog";
import type { DisterError, ServiceSpec } from "@dister/types";
import type { DirectoryContent } from "@dister/types/internal";
import { ConsulError } from "../base/errors.ts";
import type { CheckDefinition } from "../definitions/check-definition.ts";
import { at, invalid } from "./file-errors.ts";
import { type CheckOwner, machineTarget, type ServiceFile } from "./service-file.ts";

type NamedFile = ServiceFile & { readonly name: string };

interface Instance {
  readonly target: CheckOwner;
  readonly files: Set<string>;
  readonly checks: CheckDefinition[];
  service: ServiceSpec;
}

/** Joins the instances and the checks of several files. */
export class FileInstances {
  /** The instances by their Consul id or, in dister's own format, by service and id. */
  readonly #byId = new Map<string, Instance>();

  /** @param node - the owner of the checks without a service. Without a node, such checks are refused. */
  constructor(node: CatalogNode | undefined) {
    if (node === undefined) return;
    const target = machineTarget(node);
    this.#byId.set("", { target, files: new Set(), checks: [], service: target.withChecks([]) });
  }

  addTargets({ name, targets }: NamedFile): void {
    for (const target of targets) {
      const service = target.withChecks([]);
      const id = target.id ?? `${service.instances[0]!.id} of ${service.name}`;
      const [other] = this.#byId.get(id)?.files ?? [];
      if (other !== undefined) throw invalid("id", id, `an id that is not in ${other} already`);
      this.#byId.set(id, { target, files: new Set([name]), checks: [], service });
    }
  }

  addChecks({ name, checks }: NamedFile): void {
    for (const { target, path, check } of checks) {
      const instance = this.#byId.get(target);
      if (instance === undefined) throw this.#withoutOwner(path, target);
      instance.service = at(path, () => instance.target.withChecks([...instance.checks, check]));
      instance.checks.push(check);
      instance.files.add(name);
    }
  }

  all(): DirectoryContent["instances"] {
    const defined = [...this.#byId.values()].filter(({ files }) => files.size > 0);
    return defined.map(({ files, service, target, checks }) => {
      const firstReports = [...(target.checks ?? []), ...checks].flatMap(({ check, status }) =>
        check.type === "ttl" && status !== "critical" ? [{ check: check.id!, status }] : [],
      );
      return { files: [...files], service, firstReports };
    });
  }

  #withoutOwner(path: string, target: string): DisterError {
    if (this.#byId.has("")) return invalid(`${path}.service_id`, target, "the id of a service in a valid file");
    const advice = "Give it the service_id of a service in this file, or put the file into Agent.directory";
    return new ConsulError(400, `${path} belongs to no service of this file. ${advice}`);
  }
}
