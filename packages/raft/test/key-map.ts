import { MemoryFileSystem } from "@dister/testing";
import type { StateMachine } from "@dister/types";
import { openStateMachine } from "../src/internal.ts";

export type KeyMap = StateMachine<string> & { get(key: string): string | undefined };

/** Opens a state machine for tests: a command is a key and a value as JSON, and its result is the value. */
export async function openKeyMap(fileSystem = new MemoryFileSystem()): Promise<KeyMap> {
  let keys = new Map<string, string>();
  const stateMachine = await openStateMachine(
    {
      appliedIndex: "in-memory",
      apply: (command) => {
        const [key, value]: [string, string] = JSON.parse(Buffer.from(command).toString());
        keys.set(key, value);
        return value;
      },
      snapshot: () => Buffer.from(JSON.stringify([...keys])),
      restore: (snapshot) => {
        keys = new Map(JSON.parse(Buffer.from(snapshot).toString()));
      },
    },
    { fileSystem, directory: "/data/state" },
  );
  return Object.assign(stateMachine, { get: (key: string) => keys.get(key) });
}
