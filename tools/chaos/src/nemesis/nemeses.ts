import { bridge } from "./bridge.ts";
import { damage } from "./damage.ts";
import { flakyLinks } from "./flaky-links.ts";
import { fullDisk } from "./full-disk.ts";
import { hostilePeer } from "./hostile-peer.ts";
import { kill } from "./kill.ts";
import { blockedPort, largePackets } from "./lost-packets.ts";
import type { Nemesis } from "./nemesis.ts";
import { oneWay } from "./one-way.ts";
import { partition } from "./partition.ts";
import { pause } from "./pause.ts";
import { rollingRestart } from "./rolling-restart.ts";
import { slowLinks } from "./slow-links.ts";
import { frozenDisk, hangingSync } from "./stalled-disk.ts";
import { stutter } from "./stutter.ts";
import { wrongClock } from "./wrong-clock.ts";

/** All nemeses by name. */
export const NEMESES: ReadonlyMap<string, Nemesis> = new Map(
  [
    kill,
    pause,
    stutter,
    rollingRestart,
    partition,
    oneWay,
    bridge,
    slowLinks,
    flakyLinks,
    blockedPort("raft"),
    blockedPort("repl"),
    largePackets,
    hangingSync,
    frozenDisk,
    fullDisk,
    damage,
    hostilePeer,
    wrongClock,
  ].map((nemesis) => [nemesis.name, nemesis]),
);
