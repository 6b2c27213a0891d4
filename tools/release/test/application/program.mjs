import { createRequire } from "node:module";
import * as imported from "@dister/client";
import usesClient from "./uses-client.cjs";

const required = createRequire(import.meta.url)("@dister/client");
// Each copy also recognizes the errors of the other one.
for (const [library, other] of [
  [imported, required],
  [required, imported],
]) {
  const client = library.connect();
  await usesClient(client, library);
  await usesClient(client, other);
  await client.close();
}
console.log(process.versions.node.split(".")[0]);
