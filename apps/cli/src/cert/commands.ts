import { isIP } from "node:net";
import { LIMITS } from "@dister/types";
import { type Command, InvalidArgumentError, Option } from "commander";
import { readInteger } from "../session/arguments.ts";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import type { CreateOptions } from "./create.ts";

export const DEFAULT_GROUP = "default.group.dister";
const DAYS = 365;
const DAYS_MAX = 3_650;

/** Adds the commands for certificates, which load the certificate library on demand. */
export function addCert(program: Command, session: Session): void {
  const cert = program.command("cert").description("Manage certificates for connections between nodes");
  cert
    .command("create")
    .description("Create the certificate of a node that is set up by hand, and the CA on first use")
    .addOption(groupOption())
    .option("--node <name>", "Name of the node and its files; without it, only the CA is created", readNode)
    .addOption(
      new Option("--host <host>", "Address or DNS name of the node, repeatable or comma-separated")
        .default([], "none")
        .argParser(readHosts),
    )
    .option("--client", "Create a certificate for a client node")
    .option("--days <days>", "Validity of the certificate", (text) => readInteger(text, 1, DAYS_MAX), DAYS)
    .option("--dir <folder>", "Folder of the files", "certs")
    .option("--renew", "Replace the certificate and key of the node")
    .addHelpText("after", examples("dister cert create --node node1 --host 10.0.0.1"))
    .action(async (options: CreateOptions) => {
      const { createCertificates } = await import("./create.ts");
      session.show(await createCertificates(options, Date.now()));
    });
  cert
    .command("show")
    .description("Show the contents of a certificate")
    .argument("<file>", "PEM file")
    .addHelpText("after", examples("dister cert show certs/node1.pem"))
    .action(async (file: string) => {
      const { showCertificate } = await import("./show.ts");
      session.show(showCertificate(file, Date.now()));
    });
  cert
    .command("rotate")
    .description("Replace the CA of a cluster from dister init, and print the new one")
    .addHelpText("after", examples("dister cert rotate > ca.pem"))
    .action(() =>
      session.write(async ({ client }) => {
        const data = await client.nodes.rotateAuthority();
        const note = `created CA ${data.generation}; servers use it within seconds, client nodes within five minutes`;
        return { data, text: data.ca.trimEnd(), note };
      }),
    );
}

export function groupOption(): Option {
  return new Option("--group <name>", "Name of the cluster").default(DEFAULT_GROUP).argParser(readGroup);
}

function readGroup(text: string): string {
  if (text !== "" && text.length <= LIMITS.nameCharsMax) return text;
  throw new InvalidArgumentError(`Expected 1 to ${LIMITS.nameCharsMax} characters.`);
}

/** The name becomes `NAME.pem` and `NAME-key.pem`, which must differ from the files of the CA and other nodes. */
function readNode(text: string): string {
  if (/^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/.test(text) && text.toLowerCase() !== "ca" && !text.endsWith("-key"))
    return text;
  throw new InvalidArgumentError(
    "Expected 1 to 64 letters, digits, dots, dashes, and underscores, but not ca or …-key.",
  );
}

const LABEL = "[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?";
const DNS_NAME = new RegExp(`^(\\*\\.)?${LABEL}(\\.${LABEL})*$`);

export function readHost(text: string): string {
  const host = text.trim().replace(/^\[(.*)\]$/, "$1");
  if (isIP(host) !== 0 || (host.length <= 253 && DNS_NAME.test(host) && !/^[\d.]+$/.test(host))) return host;
  throw new InvalidArgumentError(`Got ${JSON.stringify(host)}, expected an address or a DNS name.`);
}

function readHosts(text: string, before: readonly string[]): readonly string[] {
  return [...new Set([...before, ...text.split(",").map(readHost)])];
}
