import { redactInstance } from "@dister/model/services";
import type { Connection } from "../session/connection.ts";
import type { Io } from "../terminal/io.ts";
import { indented, type Reply } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";
import { asDefinitions, readServiceFile } from "./services.ts";

export interface ImportOptions {
  readonly address?: string;
  readonly dryRun?: boolean;
}

/** Registers the services of a configuration file of Consul; other instances remain. */
export async function importConsulServices(
  { client, write }: Connection,
  { file, address, dryRun }: ImportOptions & { readonly file: string },
  { stderr }: Pick<Io, "stderr">,
): Promise<Reply> {
  const { parseServiceFile, servicesOfFile } = await import("@dister/consul");
  const content = await readServiceFile(file, (bytes) => parseServiceFile(bytes, file));
  const { services, omitted } = servicesOfFile(content, address);
  for (const line of omitted) stderr.write(`not imported: ${printable(line)}\n`);
  if (!dryRun) await client.services.register(asDefinitions(services), write);
  return indented(services.map((service) => ({ ...service, instances: service.instances.map(redactInstance) })));
}
