import { spawn } from "node:child_process";

/** A shell that ends a tree of processes when this process cannot, because it is killed or paused. */
export interface Guard {
  /** Sets the first process, or its group as a negative id. */
  watch(target: number): void;
  killAfter(this: void, ms: number): void;
  dismiss(): void;
}

/**
 * The first line of the input is the target. Each further one is the time until SIGKILL in seconds, or empty to end the guard.
 * The input ends when this process does. `send` signals the target, and then once each marked process outside of it: a shell
 * whose child is killed first would go on with its next command.
 */
const SCRIPT = `# guard of dister
trap '' HUP INT QUIT TERM USR1 USR2
id=$1 grace=$2 timer=
send() {
  signal=$1 found=false files=$(grep -ls "$id" /proc/[0-9]*/environ)
  kill -s "$signal" -- "$target" && found=true
  for file in $files; do
    read -r stat < "\${file%/*}/stat" || continue
    set -- "\${stat%% *}" \${stat##*) }
    [ "$1" = "$target" ] || [ "-$4" = "$target" ] || { kill -s "$signal" "$1" && found=true; }
  done
  $found
}
read -r target
while read -r seconds; do
  [ "$seconds" ] || kill -s KILL 0
  [ "$timer" ] && kill -s ALRM "$timer" && wait "$timer"
  { sleep "$seconds" & trap "kill -s KILL $!; wait; exit" ALRM; wait $! && send KILL && send KILL; } &
  timer=$!
done
send TERM && sleep "$grace" && send KILL && send KILL
kill -s KILL 0`;

/** @param id - the mark in the environment of the processes. */
export function startGuard(id: string, graceMs: number): Guard {
  if (process.platform === "win32") return { watch() {}, killAfter() {}, dismiss() {} };
  const args = ["-c", SCRIPT, "dister-guard", id, String(graceMs / 1_000)];
  // Its own group: signals for the group of this process must not end it, and `kill 0` must reach only its timers.
  const guard = spawn("/bin/sh", args, { detached: true, stdio: ["pipe", "ignore", "ignore"] });
  guard.on("error", () => {});
  guard.stdin.on("error", () => {});
  guard.unref();
  return {
    watch: (target) => void guard.stdin.write(`${target}\n`),
    killAfter: (ms) => void guard.stdin.write(`${(ms / 1_000).toFixed(3)}\n`),
    dismiss: () => void guard.stdin.end("\n\n"),
  };
}
