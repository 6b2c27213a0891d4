import { Ajv2020, type ValidateFunction } from "ajv/dist/2020.js";
import { openApiDocument } from "../src/features/admin/openapi.ts";

interface Operation {
  readonly operationId: string;
  readonly requestBody?: object;
}

export interface ApiDocument {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
}

/** A successful call. */
interface Call {
  readonly method: string;
  /** Path and query. */
  readonly path: string;
  /** The body, or its JSON. */
  readonly sent?: unknown;
  readonly received: unknown;
}

/** Does not allow fields that are not in the document, except next to `data`. */
function complete(_key: string, schema: unknown): unknown {
  const { properties, additionalProperties } = (schema ?? {}) as {
    properties?: object;
    additionalProperties?: unknown;
  };
  const isClosed = typeof properties === "object" && additionalProperties === undefined;
  return isClosed && !("data" in properties || "result" in properties)
    ? { ...(schema as object), additionalProperties: false }
    : schema;
}

let loading: Promise<{ document: ApiDocument; ajv: Ajv2020 }> | undefined;

async function load(): Promise<{ document: ApiDocument; ajv: Ajv2020 }> {
  const document = openApiDocument("0.0.0") as Partial<ApiDocument> as ApiDocument;
  const ajv = new Ajv2020({ strict: false, validateSchema: false, validateFormats: false });
  ajv.addSchema(JSON.parse(JSON.stringify(document), complete) as object, "api");
  return { document, ajv };
}

/** @throws if the document does not have a successful call, or describes its body or reply in another way. */
export async function assertDocumented({ method, path, sent, received }: Call): Promise<void> {
  if (method === "HEAD") return;
  loading ??= load();
  const { document, ajv } = await loading;
  const plain = path.split("?")[0]!.replace(/(.)\/$/, "$1");
  const known = plain.startsWith("/kv/") ? "/kv/{k}" : plain;
  const operation = document.paths[known]?.[method.toLowerCase()];
  if (operation === undefined) throw new Error(`${method} ${known} is not in /openapi.json`);
  const pointer = `api#/paths/${known.replaceAll("/", "~1")}/${method.toLowerCase()}`;
  const assertValid = (part: string, value: unknown): void => {
    const validate = ajv.getSchema(`${pointer}/${part}/content/application~1json/schema`) as ValidateFunction;
    if (validate(value)) return;
    const reasons = ajv.errorsText(validate.errors, { dataVar: part.split("/")[0]! });
    throw new Error(`/openapi.json describes ${method} ${path} differently: ${reasons}`);
  };
  const body: unknown = typeof sent === "string" && operation.requestBody !== undefined ? JSON.parse(sent) : sent;
  if (body !== undefined && known !== "/kv/{k}") assertValid("requestBody", body);
  assertValid("responses/200", received);
}
