import type { z } from "zod";
import { NODE_OPERATIONS } from "../access/node-operations.ts";
import { ACCESS_OPERATIONS } from "../access/operations.ts";
import { OWNER_OPERATIONS } from "../access/owner-operations.ts";
import { ADMIN_OPERATIONS } from "../admin/operations.ts";
import type { OperationName } from "../base/routes.ts";
import { KEY_OPERATIONS } from "../keys/operations.ts";
import { LEASE_OPERATIONS } from "../leases/operations.ts";
import { MACHINE_OPERATIONS } from "../machines/operations.ts";
import type { Operation } from "../schema/operation.ts";
import { SERVICE_OPERATIONS } from "../services/operations.ts";
import { WATCH_OPERATIONS } from "../watches/operations.ts";
import { SUBSCRIBER_OPERATIONS } from "../watches/subscribers.ts";

/** The table of operations. Routes, validation, rights, OpenAPI, and the types of handlers and clients follow from it. */
export const OPERATIONS = Object.freeze({
  ...KEY_OPERATIONS,
  ...WATCH_OPERATIONS,
  ...SUBSCRIBER_OPERATIONS,
  ...LEASE_OPERATIONS,
  ...SERVICE_OPERATIONS,
  ...ACCESS_OPERATIONS,
  ...OWNER_OPERATIONS,
  ...NODE_OPERATIONS,
  ...MACHINE_OPERATIONS,
  ...ADMIN_OPERATIONS,
} satisfies Record<OperationName, unknown>);

/** Any operation, for code that treats all alike. */
export type AnyOperation = Operation<z.ZodType, z.ZodType, unknown, z.ZodType>;

export function operationNamed(name: OperationName): AnyOperation {
  return OPERATIONS[name] as AnyOperation;
}

type Declared<Name extends OperationName> = (typeof OPERATIONS)[Name];
type DeclaredBody<Name extends OperationName> = NonNullable<Declared<Name>["body"]>;

/** What the handler of an operation gets. */
export type OperationInput<Name extends OperationName> = {
  readonly query: z.output<Declared<Name>["query"]>;
  readonly body: ReturnType<DeclaredBody<Name>["parse"]>;
};

/** The parameters that a client sends. A number or a boolean may be given where the schema expects its text. */
export type OperationQuery<Name extends OperationName> = BeforeText<z.input<Declared<Name>["query"]>>;
type BeforeText<Query> = {
  readonly [Field in keyof Query]: string extends Query[Field] ? Query[Field] | number | boolean : Query[Field];
};

/** The body that a client sends; undefined for none. */
export type OperationBody<Name extends OperationName> = Frozen<z.input<DeclaredBody<Name>["schema"]>>;

/** The type of an operation's successful reply. For an operation that streams, it is the type of each value. */
export type OperationReply<Name extends OperationName> = Readonly<z.output<Declared<Name>["reply"]>>;

type Frozen<T> = T extends object ? { readonly [Field in keyof T]: Frozen<T[Field]> } : T;
