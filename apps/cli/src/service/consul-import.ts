import { redactInstance } from "@dister/model/services";
import { DisterError } from "@dister/types";
import type { Connection } from "../session/connection.ts";
import type { Io } from "../terminal/io.ts";
import { indented, type Reply } from "../terminal/output.ts";
import { printable } from "../terminal/table.ts";
import { asDefinitions, servicesIn } from "./services.ts";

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
  if (file.endsWith(".hcl")) {
    throw new DisterError(
      "DISTER_ERR_INVALID",
      {
        field: "file",
        got: "HCL",
        allowed: "JSON, for example the output of hcl2json",
      },
      { message: "dister cannot read HCL. Convert the file to JSON first, for example with hcl2json" },
    );
  }
  const { servicesOfFile } = await import("@dister/consul");
  const { services, omitted } = servicesOfFile(await servicesIn(file), address);
  for (const line of omitted) stderr.write(`not imported: ${printable(line)}\n`);
  if (!dryRun) await client.services.register(asDefinitions(services), write);
  return indented(services.map((service) => ({ ...service, instances: service.instances.map(redactInstance) })));
}
