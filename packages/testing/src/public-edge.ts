// Lets a test walk all public functions of a package with wrong arguments.
import { DisterError, isDisterError } from "@dister/types";
import { worksOrIsRefused, wrongCalls } from "./wrong-values.ts";

/** How to call one public function. */
export interface EdgeCall {
  /** Right arguments, with as many optional fields as possible. */
  readonly args: readonly unknown[];
  /** Calls the function, and closes what the call has opened. */
  readonly call: (...args: never[]) => unknown;
  /** Matches the changes that are right although the type differs, such as bytes in place of a string. */
  readonly alsoRight?: RegExp;
}

/** Lists the own functions that a module exports, as `name`, `new Class`, `Class.staticMethod`, and `Class#method`. */
export function publicFunctions(exports: object): string[] {
  const names = Object.entries(exports).flatMap(([name, value]) => {
    if (typeof value !== "function" || value === DisterError || value === isDisterError) return [];
    if (!String(value).startsWith("class")) return [name];
    const statics = methodsOf(value).map((method) => `${name}.${method}`);
    return [`new ${name}`, ...statics, ...methodsOf(value.prototype).map((method) => `${name}#${method}`)];
  });
  return names.sort();
}

function methodsOf(owner: object): string[] {
  return Object.entries(Object.getOwnPropertyDescriptors(owner))
    .filter(([name, { value }]) => name !== "constructor" && typeof value === "function")
    .map(([name]) => name);
}

/**
 * Makes the right call, and then every one of its `wrongCalls`. Each must work or be refused. A value of another type than the
 * right one, other than `undefined`, must be refused with `DISTER_ERR_INVALID` and the name of a field.
 * @returns a line for each call that has broken these rules.
 */
export async function faultsOfEdge({ args, call, alsoRight }: EdgeCall): Promise<string[]> {
  const run = call as (...args: unknown[]) => unknown;
  await run(...args);
  const faults: string[] = [];
  for (const wrong of wrongCalls(args)) {
    let isInvalid = false;
    try {
      await worksOrIsRefused(wrong.change, async () => {
        try {
          await run(...wrong.args);
        } catch (error) {
          isInvalid = isDisterError(error, "DISTER_ERR_INVALID") && Boolean(error.details["field"]);
          throw error;
        }
      });
      const mustBeInvalid = hasOtherType(args, wrong.args) && alsoRight?.test(wrong.change) !== true;
      if (mustBeInvalid && !isInvalid) faults.push(`${wrong.change} was not refused as invalid`);
    } catch (error) {
      faults.push((error as Error).message);
    }
  }
  return faults;
}

/** True if the one value in which `changed` differs from `right` has another type, and is not `undefined`. */
function hasOtherType(right: unknown, changed: unknown): boolean {
  if (Object.is(right, changed) || changed === undefined) return false;
  const type = typeOf(right);
  if (type !== typeOf(changed)) return true;
  if (type !== "[object Object]" && type !== "[object Array]") return false;
  const fields = right as Record<string, unknown>;
  return Object.entries(changed as object).some(([name, value]) => hasOtherType(fields[name], value));
}

function typeOf(value: unknown): string {
  return typeof value === "object" ? Object.prototype.toString.call(value) : typeof value;
}
