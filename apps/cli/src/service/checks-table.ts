import type { CallOptions, Client, InstanceChecks, ServiceChecks } from "@dister/client";
import { toApi } from "@dister/client";
import type { NodeId, ObserverChecks } from "@dister/types";
import { withMetadata } from "../session/with-metadata.ts";
import type { Column } from "../terminal/table.ts";
import { sinceText } from "../terminal/units.ts";
import type { Row, View } from "../terminal/view.ts";
import { protectedText, stateText, titleText } from "./instance-table.ts";

const COLUMNS: readonly Column[] = [
  { title: "Id" },
  { title: "State" },
  { title: "Since" },
  { title: "Observer" },
  { title: "Result" },
  { title: "Latency", align: "right" },
  { title: "Checks", align: "right" },
  { title: "Output" },
];

/** Loads check results, with the names of the observers. */
export class ChecksTable {
  readonly #client: Client;
  #names: ReadonlyMap<NodeId, string> = new Map();

  constructor(client: Client) {
    this.#client = client;
  }

  /**
   * The check results of a service, with a row per check and observer.
   * @throws DisterError `DISTER_ERR_SERVICE_NOT_FOUND`.
   */
  async load(name: string, options: CallOptions = {}): Promise<View> {
    const { value: checks, metadata } = await withMetadata((onMetadata) =>
      this.#client.services.checks(name, { ...options, onMetadata }),
    );
    const instances = checks.instances.flatMap(perCheck);
    const observers = instances.flatMap((instance) => instance.observers.map(({ node }) => node));
    if (observers.some((node) => !this.#names.has(node))) await this.#loadNames(options);
    return {
      data: apiFormat(checks),
      heading: headingOf(checks),
      columns: COLUMNS,
      rows: instances.flatMap((instance) => this.#rowsOf(instance)),
      metadata,
    };
  }

  /** If the members cannot be listed, the table shows ids instead of names. */
  async #loadNames(options: CallOptions): Promise<void> {
    const members = await this.#client.nodes.list(options).catch(() => []);
    this.#names = new Map(members.map(({ id, name }) => [id, name]));
  }

  #rowsOf(instance: InstanceChecks): Row[] {
    const { id, observers } = instance;
    if (observers.length === 0) {
      const output = instance.checks?.length === 0 ? "no checks" : "not checked yet";
      return [{ key: JSON.stringify([id]), cells: [...factsOf(instance), "-", "-", "-", "-", output] }];
    }
    return observers.map((observer) => this.#rowOf(instance, observer));
  }

  #rowOf(instance: InstanceChecks, { node, state, latencyMs, checks, output }: ObserverChecks): Row {
    const facts = factsOf(instance);
    const name = this.#names.get(node) ?? node;
    const latency = latencyMs === null ? "-" : `${latencyMs.toFixed(2)} ms`;
    return {
      key: JSON.stringify([instance.id, node]),
      cells: [...facts, name, state, latency, String(checks), output],
      // Latency and count change with every check.
      compared: JSON.stringify([...facts, name, state, output]),
    };
  }
}

/** Unlike a service, this reply calls its list `instances` also in the HTTP API. */
function apiFormat({ instances, ...service }: ServiceChecks): unknown {
  return Object.assign({}, toApi(service), { instances: toApi(instances) });
}

/** Repeats an instance for each of its `checks`, with the check in its id. */
function perCheck(instance: InstanceChecks): InstanceChecks[] {
  if (!instance.checks?.length) return [instance];
  return instance.checks.map(({ id, type, observers }) => ({
    ...instance,
    id: `${instance.id} ${titleText(id, type)}`,
    observers,
  }));
}

/** The cells that all rows of an instance share. */
function factsOf(instance: InstanceChecks): readonly string[] {
  return [instance.id, stateText(instance), sinceText(instance.since)];
}

function headingOf({ name, type, protected: isProtected, instances }: ServiceChecks): string {
  const retained = instances.filter((instance) => instance.retained).map(({ id }) => id);
  return isProtected ? `${titleText(name, type)}; ${protectedText(retained)}` : titleText(name, type);
}
