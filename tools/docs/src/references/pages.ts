import { readFileSync } from "node:fs";
import { openApiDocument } from "../../../../packages/server/src/features/admin/openapi.ts";
import { errorRegions, exitCodeRegions, limitRegions, problemRegions } from "./catalogs.ts";
import { guaranteeRegions } from "./client-guarantees.ts";
import { commandRegions } from "./commands.ts";
import { differenceRegions } from "./consul-differences.ts";
import { deploySettingRegions } from "./deploy-settings.ts";
import { transitionRegions } from "./health-transitions.ts";
import { httpRegions, internalRegions, type OpenApiDocument } from "./http-api.ts";
import { metricRegions } from "./metrics.ts";
import { nodeSettingRegions } from "./node-settings.ts";
import type { Regions } from "./regions.ts";
import { requestIdRegions } from "./request-ids.ts";

const source = (path: string): string => readFileSync(new URL(`../../../../${path}`, import.meta.url), "utf8");
const apiDocument = () => openApiDocument("0.0.0") as unknown as OpenApiDocument;

/** The pages that have generated regions, by their paths from the directory docs, each with its generator. */
export const PAGES: Readonly<Record<string, () => Regions>> = {
  "../packages/client/README.md": guaranteeRegions,
  "deploys/cli.md": () => commandRegions().deploys,
  "deploys/dister-yaml.md": () => deploySettingRegions(source("packages/deploy/src/settings/table.ts")),
  "guides/health-checks.md": transitionRegions,
  "reference/cli.md": () =>
    new Map([...commandRegions().core, ...exitCodeRegions(source("apps/cli/src/terminal/exit-code.ts"))]),
  "reference/compatibility.md": () => internalRegions(apiDocument()),
  "reference/configuration.md": nodeSettingRegions,
  "reference/consul.md": differenceRegions,
  "reference/errors.md": () => errorRegions(source("packages/types/src/base/errors.ts")),
  "reference/http-api.md": () => httpRegions(apiDocument()),
  "reference/limits.md": () => limitRegions(source("packages/types/src/base/limits.ts")),
  "reference/metrics.md": metricRegions,
  "reference/problems.md": () => problemRegions(source("packages/types/src/admin/node-problems.ts")),
  "reference/safe-calls.md": requestIdRegions,
};
