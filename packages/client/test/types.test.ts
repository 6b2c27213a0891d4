import type { OperationBody } from "@dister/types/internal";
import { expectTypeOf, test } from "vitest";
import type * as client from "../src/index.ts";

/** The fields of all members of a union. */
type Fields<T> = T extends unknown ? keyof T : never;

type Service = OperationBody<"service.setMany">[number];
type Instance = Item<Service["instances"]>;
type Transaction = Required<OperationBody<"txn.run">>;
type Item<List> = NonNullable<List> extends readonly (infer One)[] ? One : never;

// Each call checks the types of the fields, but not that a node accepts all of them. The compiler runs this test.
test("the documented inputs have the fields of their operations", () => {
  expectTypeOf<keyof client.ServiceDefinition>().toEqualTypeOf<keyof Service>();
  expectTypeOf<keyof client.InstanceDefinition>().toEqualTypeOf<keyof Instance>();
  expectTypeOf<keyof client.CheckDefinition>().toEqualTypeOf<keyof Item<Instance["checks"]>>();
  expectTypeOf<keyof client.ServiceReport>().toEqualTypeOf<
    keyof NonNullable<OperationBody<"check.report">> | "name" | "id"
  >();
  expectTypeOf<keyof client.InstanceName>().toEqualTypeOf<keyof Item<OperationBody<"instance.deleteMany">>>();
  expectTypeOf<keyof client.InstanceModeChange>().toEqualTypeOf<
    keyof OperationBody<"instance.setMode"> | "name" | "id"
  >();
  expectTypeOf<keyof client.TokenRequest>().toEqualTypeOf<keyof OperationBody<"token.create">>();
  expectTypeOf<keyof client.Transaction>().toEqualTypeOf<keyof Transaction>();
  expectTypeOf<Fields<client.Condition> | "encoding">().toEqualTypeOf<Fields<Item<Transaction["compare"]>>>();
  expectTypeOf<Fields<client.Operation> | "encoding">().toEqualTypeOf<Fields<Item<Transaction["then"]>>>();
});
