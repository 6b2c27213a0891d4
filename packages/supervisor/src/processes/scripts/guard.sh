# guard of dister: see tree-guard.ts
# shellcheck shell=sh
trap '' HUP INT QUIT TERM USR1 USR2
id=$1 grace=$2 captured=$3 stop=$4 timer='' copies=''
send() {
  signal=$1 found=false files=$(grep -ls "$id" /proc/[0-9]*/environ)
  [ "$target" ] && kill -s "$signal" -- "$target" && found=true
  for file in $files; do
    read -r stat < "${file%/*}/stat" || continue
    # shellcheck disable=SC2086 # splits the fields
    set -- "${stat%% *}" ${stat##*) }
    [ "$1" = "$target" ] || [ "-$4" = "$target" ] || { kill -s "$signal" "$1" && found=true; }
  done
  $found
}
read -r target && [ -z "$target" ] && exit
while read -r seconds; do
  [ "$seconds" ] || kill -s KILL 0
  [ "$timer" ] && kill -s ALRM "$timer" && wait "$timer"
  # shellcheck disable=SC2064 # the pid of this sleep
  { sleep "$seconds" & trap "kill -s KILL $!; wait; exit" ALRM; wait $! && send KILL && send KILL; } &
  timer=$!
done
if $captured; then
  { cat >&5; cat; } <&3 & copies=$!
  { cat >&6; cat; } <&4 & copies="$copies $!"
  exec 5>&- 6>&-
fi
send "$stop"
{ sleep "$grace"; send KILL && send KILL; kill -s KILL 0; } &
while { [ "$target" ] && kill -s 0 -- "$target"; } || send 0; do sleep 0.1; done
# shellcheck disable=SC2086 # two pids
[ "$copies" ] && wait $copies
kill -s KILL 0
