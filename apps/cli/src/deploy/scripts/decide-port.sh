#!/bin/sh
# Closes the port of a unit that keeps failing. It runs between two starts, when systemd still shows how the last one has ended.

name=$1 marks=$2 started_status=$3 closed_variable=$4 failing_microseconds_max=$5
failing=$marks/$name.failing closed=$marks/$name.closed

show() {
  systemctl show --value --property "$1" "$name.service"
}

if [ "$(show Result)" = success ] || [ "$(show StatusText)" = "$started_status" ]; then
  exec rm -f "$failing" "$closed"
fi
[ -s "$failing" ] || show ExecMainStartTimestampMonotonic >"$failing"
[ $(($(show ExecMainExitTimestampMonotonic) - $(cat "$failing"))) -ge "$failing_microseconds_max" ] || exit 0
[ -e "$closed" ] || echo "$name.service keeps failing, so its port refuses connections until it has started."
echo "$closed_variable=yes" >"$closed"
systemctl stop --no-ask-password --job-mode=ignore-dependencies "$name.socket" 2>/dev/null
