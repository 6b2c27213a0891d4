#!/bin/sh
# Stops all units of `dister run` if the machine is shutting down.

test "$(systemctl is-system-running)" != stopping || systemctl stop "dister-*.service"
