// The roles and the CA share one row, which the first change of the rules creates.

import { type Access, NO_ACCESS_CONTROL } from "@dister/types/internal";
import type { RowMap } from "./row-map.ts";

export const ONLY_ROW = 0;

export interface AccessRowState {
  readonly access: RowMap<typeof ONLY_ROW, Access>;
}

export function getAccess({ access }: AccessRowState): Access {
  return access.get(ONLY_ROW) ?? NO_ACCESS_CONTROL;
}
