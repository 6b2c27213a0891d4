import { expect, test } from "vitest";
import { processOfService, serviceOfProcess } from "./deploy-keys.ts";

test.each([
  ["web", "shop"],
  ["mailer", "shop:mailer"],
])("the process type %s registers as %s", (type, service) => {
  expect(serviceOfProcess("shop", type)).toBe(service);
  expect(processOfService(service)).toEqual({ application: "shop", type });
});
