// The guarantees in the README of the client. The simulator checks each of them.

import { GUARANTEES } from "../../../simulator/src/applications/guarantees.ts";
import type { Regions } from "./regions.ts";

export function guaranteeRegions(): Regions {
  const entries = Object.values(GUARANTEES).map((guarantee) => `- ${guarantee}`);
  return new Map([["guarantees", entries.join("\n")]]);
}
