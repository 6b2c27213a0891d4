// Builds the check of an object of options from the checks of its fields. These checks allocate, so they are not for hot paths.
import {
  checkArray,
  checkFields,
  checkInteger,
  checkMethods,
  checkNumber,
  checkObject,
  checkString,
} from "../base/arguments.ts";
import { DisterError, isDisterError } from "../base/errors.ts";

/** Throws `DISTER_ERR_INVALID` with the name `field` if `value` is wrong. */
export type ArgumentCheck = (field: string, value: unknown) => void;

/** The longest delay of a timer of Node.js, in milliseconds. A timer with a longer delay fires at once. */
export const TIMER_MS_MAX = 2 ** 31 - 1;

/** Functions that return a check. */
export const accepts = Object.freeze({
  /** An object with these fields and no others. With a type argument, the compiler demands a check for each field of that type. */
  fields<T = Record<string, unknown>>(checks: NoInfer<{ readonly [Name in keyof T]-?: ArgumentCheck }>): ArgumentCheck {
    const checkEach = accepts.having(checks);
    return (field, value) => {
      checkFields(field, value, Object.keys(checks));
      checkEach(field, value);
    };
  },
  /** An object with these fields, which may have others too. */
  having(checks: Readonly<Record<string, ArgumentCheck>>): ArgumentCheck {
    return (field, value) => {
      checkObject(field, value);
      for (const [name, check] of Object.entries(checks))
        check(`${field}.${name}`, (value as Record<string, unknown>)[name]);
    };
  },
  /** A part that a function of ours makes. An error then names that function, such as "diskStorage(directory) of @dister/log". */
  resultOf(maker: string, check: ArgumentCheck): ArgumentCheck {
    return (field, value) => {
      try {
        check(field, value);
      } catch (error) {
        if (!isDisterError(error, "DISTER_ERR_INVALID")) throw error;
        throw new DisterError(error.code, error.details, {
          message: `${error.message}. ${field} can be the result of ${maker}`,
        });
      }
    };
  },
  optional(check: ArgumentCheck): ArgumentCheck {
    return (field, value) => {
      if (value !== undefined) check(field, value);
    };
  },
  arrayOf(check: ArgumentCheck): ArgumentCheck {
    return (field, value) => {
      checkArray(field, value);
      for (const [at, element] of (value as unknown[]).entries()) check(`${field}[${at}]`, element);
    };
  },
  methods(...names: string[]): ArgumentCheck {
    return (field, value) => checkMethods(field, value, names);
  },
  integer(min?: number, max?: number): ArgumentCheck {
    return (field, value) => checkInteger(field, value, min, max);
  },
  number(min?: number, max?: number): ArgumentCheck {
    return (field, value) => checkNumber(field, value, min, max);
  },
  string(lengthMin?: number): ArgumentCheck {
    return (field, value) => checkString(field, value, lengthMin);
  },
});

/** A type whose fields may be absent or undefined. */
export type Optional<T> = { readonly [Name in keyof T]?: T[Name] | undefined };

/** Adds defaults to an object. A field that is undefined gets its default too. */
export function withDefaults<D extends object, T extends object>(defaults: D, given: T | undefined): Filled<D, T> {
  const defined = Object.entries(given ?? {}).filter(([, value]) => value !== undefined);
  return { ...defaults, ...Object.fromEntries(defined) } as Filled<D, T>;
}

type Filled<D, T> = Omit<T, keyof D> & D;
