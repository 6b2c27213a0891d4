import { type Amounts, RESOURCE_NAMES } from "@dister/types/internal";
import { InvalidArgumentError } from "commander";
import { readList } from "../session/arguments.ts";

/** Parses one `--quota` option, and merges it with earlier ones. The node validates the ranges of the amounts. */
export function readQuota(text: string, earlier: Partial<Amounts> | undefined): Partial<Amounts> {
  const entries = readList(text).map((part) => {
    const [, name, digits, unit = ""] = /^(\w+)=(\d+)([KMG]iB)?$/.exec(part) ?? [];
    const resource = RESOURCE_NAMES.find((one) => one === name);
    if (resource === undefined || (unit !== "" && !/bytes$/i.test(resource))) {
      throw new InvalidArgumentError(
        `expected RESOURCE=INTEGER, for bytes optionally with KiB, MiB, or GiB; resources: ${RESOURCE_NAMES.join(", ")}`,
      );
    }
    return [resource, Number(digits) * 1_024 ** ["", "KiB", "MiB", "GiB"].indexOf(unit)];
  });
  return { ...earlier, ...Object.fromEntries(entries) };
}

export function quotaTexts({ quota = {} }: { readonly quota?: Partial<Amounts> }): string[] {
  return Object.entries(quota).map(([resource, amount]) => `${resource}=${amount}`);
}
