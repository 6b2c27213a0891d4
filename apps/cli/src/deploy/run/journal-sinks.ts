// Gives the output of each process its own stream to the journal. The stream's identifier names the version, so `dister logs` can
// select a version even among lines of JSON, which get no mark.

import { connect } from "node:net";
import { isJournalStream } from "@dister/daemon/internal";
import { RELEASE_VARIABLE } from "@dister/model/environment";
import { type LauncherOptions, type LineSink, lossySink, type ProcessSpec } from "@dister/supervisor";
import type { Io } from "../../terminal/io.ts";

const SOCKET = "/run/systemd/journal/stdout";
/** The lines of a stream's header after its identifier: no unit, the priority `info`, prefixes such as `<3>`, and no forwarding. */
const HEADER_END = "\n\n6\n1\n0\n0\n0\n";
/** How long a stream stays open after its process has ended, in milliseconds. */
const LAST_WORDS_MS = 2_000;

/**
 * @param name - the start of each identifier.
 * @param usual - the output of this process. It gets the lines if it is not the journal, or if a stream fails.
 */
export function journalSinks(
  name: string,
  usual: readonly [LineSink, LineSink],
  env: Io["env"],
): NonNullable<LauncherOptions["sinksFor"]> {
  if (!isJournalStream(1, env) || !isJournalStream(2, env)) return () => usual;
  return (spec, ended) => {
    // The journal closes its own direction at once.
    const socket = connect({ path: SOCKET, allowHalfOpen: true }).unref();
    socket.on("error", () => {}).write(identifierOf(name, spec) + HEADER_END);
    void ended.then(() => setTimeout(() => socket.end(), LAST_WORDS_MS).unref());
    const own = lossySink(socket);
    const sink: LineSink = (lines) => (socket.writable ? own : usual[0])(lines);
    return [sink, sink];
  };
}

/** Such as `shop/v18#12`. */
function identifierOf(name: string, { variables, label }: ProcessSpec): string {
  return `${name}/${variables[RELEASE_VARIABLE] ?? ""}${label}`;
}

export function versionOfIdentifier(identifier: unknown): {
  release?: string | undefined;
  version?: string | undefined;
} {
  const [, release, version] = /^[^/]*\/([^#]*)(#\d+)$/.exec(String(identifier)) ?? [];
  return { release: release || undefined, version };
}
