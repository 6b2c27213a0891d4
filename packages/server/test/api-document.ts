import { Ajv2020, type ValidateFunction } from "ajv/dist/2020.js";
import { openApiDocument } from "../src/features/admin/openapi.ts";
import { Router } from "../src/transport/router.ts";

interface Operation {
  readonly operationId: string;
  readonly requestBody?: { readonly content: object };
  readonly responses: Readonly<Record<number, { readonly content?: object }>>;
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
  readonly status: number;
  /** The media type of the reply, without parameters. */
  readonly type: string | undefined;
  readonly received: unknown;
}

/** Allows neither fields nor values that are not in the document. */
function complete(key: string, schema: unknown): unknown {
  if (key === "oneOf") return (schema as { $ref?: string }[]).filter(({ $ref }) => !$ref?.includes("/Unknown"));
  const known = (schema as { "x-extensible-enum"?: string[] } | null)?.["x-extensible-enum"];
  if (known !== undefined) return { ...(schema as object), enum: known };
  const { properties, additionalProperties } = (schema ?? {}) as {
    properties?: object;
    additionalProperties?: unknown;
  };
  const isClosed = typeof properties === "object" && additionalProperties === undefined;
  return isClosed ? { ...(schema as object), additionalProperties: false } : schema;
}

const JSON_TYPE = "application/json";
const router = new Router();
let loading: Promise<{ document: ApiDocument; ajv: Ajv2020 }> | undefined;

async function load(): Promise<{ document: ApiDocument; ajv: Ajv2020 }> {
  const document = openApiDocument("0.0.0") as Partial<ApiDocument> as ApiDocument;
  const ajv = new Ajv2020({ strict: false, validateSchema: false, validateFormats: false });
  ajv.addSchema(JSON.parse(JSON.stringify(document), complete) as object, "api");
  return { document, ajv };
}

/** @throws if the document does not have a successful call, or describes its body or reply in another way. */
export async function assertDocumented({ method, path, sent, status, type, received }: Call): Promise<void> {
  if (method === "HEAD") return;
  loading ??= load();
  const { document, ajv } = await loading;
  const known = router.find(method, path)?.route.split(" ")[1] ?? path;
  const operation = document.paths[known]?.[method.toLowerCase()];
  if (operation === undefined) throw new Error(`${method} ${known} is not in /openapi.json`);
  const pointer = `api#/paths/${known.replaceAll("/", "~1")}/${method.toLowerCase()}`;
  const assertValid = (part: string, value: unknown): void => {
    const validate = ajv.getSchema(`${pointer}/${part}/content/application~1json/schema`) as ValidateFunction;
    if (validate(value)) return;
    const reasons = ajv.errorsText(validate.errors, { dataVar: part.split("/")[0]! });
    throw new Error(`/openapi.json describes ${method} ${path} differently: ${reasons}`);
  };
  if (sent !== undefined && JSON_TYPE in (operation.requestBody?.content ?? {}))
    assertValid("requestBody", typeof sent === "string" ? JSON.parse(sent) : sent);
  const response = operation.responses[status];
  if (response === undefined || (type !== undefined && !(type in (response.content ?? {}))))
    throw new Error(`/openapi.json has no reply to ${method} ${known} with status ${status} and type ${type}`);
  if (type === JSON_TYPE) assertValid(`responses/${status}`, received);
}
