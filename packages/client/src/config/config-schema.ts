import { isEnvironment } from "@dister/model/environment";
import { DisterError } from "@dister/types";
import { decodeJson, type Value } from "../connection/values.ts";

/** A schema of Zod, Valibot, ArkType, or any other library with the Standard Schema interface (standardschema.dev). */
export interface StandardSchema<Output, Input = Output> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    /** Returns the output, or the issues of a value. */
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly { readonly message: string; readonly path?: readonly unknown[] | undefined }[] };

/** A valid value: its JSON, and the output of the schema for it. */
export interface Version<Output> {
  readonly text: string;
  readonly value: Output;
}

/**
 * Validates the value of a key. The value can be secret, so errors do not quote it.
 * @throws DisterError `DISTER_ERR_INVALID`, also if the schema throws.
 */
export async function parseVersion<Output>(
  schema: StandardSchema<Output, unknown>,
  key: string,
  stored: Value,
): Promise<Version<Output>> {
  const json = decodeJson(stored, key);
  // The messages and errors of a schema may quote the value.
  const isHidden = isEnvironment(key, stored);
  let result: SchemaResult<Output>;
  try {
    result = await schema["~standard"].validate(json);
  } catch (cause) {
    const details = { field: `value of ${key}`, got: "a value for which the schema throws", allowed: "a valid value" };
    throw new DisterError("DISTER_ERR_INVALID", details, isHidden ? {} : { cause });
  }
  if (result.issues === undefined) return { text: String(stored), value: result.value };
  const [issue] = result.issues;
  const message = isHidden || issue === undefined ? "refused by the schema" : issue.message;
  const names = (issue?.path ?? []).map((step) =>
    String(typeof step === "object" && step !== null && "key" in step ? step.key : step),
  );
  const field = [`value of ${key}`, ...names].join(".");
  // Override the default message: the schema's message is a whole sentence, which does not fit after "expected".
  const details = { field, got: "an invalid value", allowed: message };
  throw new DisterError("DISTER_ERR_INVALID", details, { message: `invalid ${field}: ${message}` });
}
