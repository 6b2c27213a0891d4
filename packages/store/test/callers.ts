import type { Command, CommandOutcome } from "@dister/types";
import { type Amounts, ANONYMOUS } from "@dister/types/internal";
import { encodeCommand, type Store } from "../src/index.ts";
import { commandEntry } from "./harness.ts";

/** Applies a command with the token of this name, whose id is its name; by default in one numbered session, and two each second. */
export async function run(
  store: Store,
  name: string | undefined,
  command: Command,
  { id, timeMs }: { id?: string | undefined; timeMs?: number } = {},
): Promise<CommandOutcome> {
  const index = store.applied().index + 1;
  const token = name === ANONYMOUS ? "" : name;
  const authorization = token === undefined ? undefined : { token, rulesIndex: store.access().rulesIndex };
  const requestId = id ?? `s-${name}~${index}~${index}`;
  const payload = encodeCommand({ requestId, timeMs: timeMs ?? index * 500, wallMs: 0, authorization, command });
  const [outcome] = await store.apply([{ ...commandEntry(index, command), payload }]);
  return outcome!;
}

export function addToken(
  store: Store,
  name: string,
  given: { id?: string; quota?: Partial<Amounts>; roles?: string[] } = {},
) {
  const token = { id: name, hash: "h", name, rules: ["admin"], roles: [], expiresMs: 0, ...given } as const;
  return run(store, undefined, { type: "tokenAdd", token, isFirst: false });
}
