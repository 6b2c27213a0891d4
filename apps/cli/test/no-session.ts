import type { Command } from "commander";
import type { Session } from "../src/session/session.ts";
import { Capture } from "./capture.ts";

const nothing = (): Promise<void> => Promise.resolve();

/** Returns each command with its full name, without the groups that only contain commands. */
export function commandsOf(parent: Command, prefix = ""): [string, Command][] {
  return parent.commands.flatMap((command): [string, Command][] => {
    const name = prefix + command.name();
    const inner = commandsOf(command, `${name} `);
    return inner.length > 0 && command.registeredArguments.length === 0 ? inner : [[name, command], ...inner];
  });
}

/** A session whose commands do nothing. */
export const noSession: Session = {
  io: new Capture(),
  argv: [],
  json: false,
  isFromSsh: false,
  project: async () => undefined,
  hosts: async () => [],
  isNodeNamed: () => false,
  clusterText: () => undefined,
  call: () => Promise.reject(new Error("this session has no client")),
  stream: nothing,
  read: nothing,
  write: nothing,
  run: nothing,
  follow: nothing,
  up: nothing,
  daemon: nothing,
  daemonProgram: () => [""],
  local: async () => undefined,
  show: () => {},
};
