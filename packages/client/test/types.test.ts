import type { OperationBody } from "@dister/types/internal";
import { expectTypeOf, test } from "vitest";
import type * as client from "../src/index.ts";
import type { FromApi } from "../src/services/instances.ts";

/** The fields of all members of a union. */
type Fields<T> = T extends unknown ? keyof T : never;

type Service = FromApi<OperationBody<"service.set">[number]>;
type Instance = Service["instances"][number];
type Transaction = Required<OperationBody<"txn.run">>;
type Item<List> = NonNullable<List> extends readonly (infer One)[] ? One : never;

// Each call checks the types of the fields, but not that a node accepts all of them. The compiler runs this test.
test("the documented inputs have the fields of their operations", () => {
  expectTypeOf<keyof client.ServiceDefinition>().toEqualTypeOf<keyof Service>();
  expectTypeOf<keyof client.InstanceDefinition>().toEqualTypeOf<keyof Instance>();
  expectTypeOf<keyof client.CheckDefinition>().toEqualTypeOf<keyof Item<Instance["checks"]>>();
  expectTypeOf<keyof client.ServiceReport>().toEqualTypeOf<keyof Item<OperationBody<"check.report">>>();
  expectTypeOf<keyof client.InstanceName>().toEqualTypeOf<keyof Item<OperationBody<"instance.deleteMany">>>();
  expectTypeOf<keyof client.InstanceModeChange>().toEqualTypeOf<keyof Item<OperationBody<"instance.setMode">>>();
  expectTypeOf<keyof client.TokenRequest>().toEqualTypeOf<
    Exclude<keyof OperationBody<"token.create">, "ttl"> | "ttlMs"
  >();
  expectTypeOf<keyof client.Transaction>().toEqualTypeOf<Exclude<keyof Transaction, "ttl"> | "ttlMs">();
  expectTypeOf<Fields<client.Condition> | "encoding">().toEqualTypeOf<Fields<Item<Transaction["compare"]>>>();
  expectTypeOf<Fields<client.Operation> | "encoding">().toEqualTypeOf<Fields<Item<Transaction["then"]>>>();
});
