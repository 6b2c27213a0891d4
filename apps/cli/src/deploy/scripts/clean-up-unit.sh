#!/bin/sh
# Runs as root when `dister run` has ended, and kills what is left in the unit, unless a guard is still giving a process its time
# to finish. A deliberate stop waits for the guards; a restart does not wait. A process that poses as a guard
# can only delay this. $1 is the name of the unit, without its suffix.

PATH=/usr/bin:/bin
service=$1.service

members() {
  grep -lsxF "$(grep -F "/$service" /proc/self/cgroup)" /proc/[0-9]*/cgroup | cut -d / -f 3
}

has_guard() {
  for member in $(members); do
    grep -qsxzF dister-guard "/proc/$member/cmdline" && return
  done
  false
}

if systemctl list-jobs --no-legend "$service" | grep -q " stop "; then
  while has_guard; do sleep 0.2; done
fi
for pid in $(members); do
  if [ "$pid" != $$ ] && [ -e "/proc/$pid" ]; then
    has_guard || exec systemctl kill --signal=KILL "$service"
    break
  fi
done
