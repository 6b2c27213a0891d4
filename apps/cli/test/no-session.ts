import type { Session } from "../src/session/session.ts";
import { Capture } from "./capture.ts";

const nothing = (): Promise<void> => Promise.resolve();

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
  daemonScript: () => "",
  local: async () => undefined,
  show: () => {},
};
