// `dister rollout route`, which shows the route that a request is counted at.

import type { Client } from "@dister/client";
import { processSettings, readApplication, type Settings } from "@dister/deploy/internal/browser";
import { RoutePatterns, readRequest } from "@dister/supervisor/internal";
import type { Session } from "../../session/session.ts";
import { EXIT } from "../../terminal/exit-code.ts";
import { CommandError, usageError } from "../../terminal/failure.ts";
import type { Reply } from "../../terminal/output.ts";
import { printable, simpleTable } from "../../terminal/table.ts";
import { readDeployFile } from "../project/deploy-file.ts";
import { serviceAndRest } from "../project/service-argument.ts";

/**
 * Uses the patterns of the service's dister.yaml, so that they can be tried before a deploy, or else those of the stored version.
 * @param words - the service, unless it is left out, and the requests.
 */
export async function showRoutes(
  words: readonly (string | undefined)[],
  type: string,
  session: Session,
): Promise<void> {
  const [service, requests] = await serviceAndRest(words, session, ([first]) => isRequest(first!));
  const isMethod = /^(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)$/.test(service);
  if (isMethod || requests.length === 0 || !requests.every(isRequest))
    throw usageError("name a path, or a method and a path in one argument, such as 'POST /orders/12/refund'");
  const project = await session.project();
  const file = project?.service === service ? await readDeployFile(project, service) : undefined;
  if (file !== undefined) await session.local(async () => routesReply(file.settings, type, requests));
  else await session.read(async ({ client }) => routesReply(await storedSettings(client, service), type, requests));
}

function isRequest(word: string): boolean {
  return word.includes("/");
}

async function storedSettings(client: Client, service: string): Promise<Settings> {
  const { head } = await readApplication(client, service);
  if (head !== undefined) return head.current.settings;
  throw new CommandError("DISTER_ERR_KEY_NOT_FOUND", `${service} has no stored version`, EXIT.notFound);
}

function routesReply(settings: Settings, type: string, requests: readonly string[]): Reply {
  const types = Object.keys(settings.processes);
  // A version has no process types if `dister run` names the program.
  if (types.length > 0 && !types.includes(type))
    throw usageError(printable(`there is no process type ${type}. The types are: ${types.join(", ")}`));
  const patterns = new RoutePatterns(processSettings(settings, type)?.routes);
  const data = requests.map(readRequest).map(({ method = "GET", path }) => ({
    request: `${method} ${path}`,
    route: patterns.routeOf(method, path),
    pattern: patterns.patternOf(method, path) ?? null,
  }));
  const rows = data.map(({ request, route, pattern }) => [request, route, pattern ?? "(default rule)"]);
  return { data, text: simpleTable(["REQUEST", "ROUTE", "PATTERN"], rows) ?? "" };
}
