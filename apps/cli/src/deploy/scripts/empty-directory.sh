#!/bin/sh
# Removes the content of the directory $1, including what is read-only.

chmod -R u+rwx "$1"
find "$1" -mindepth 1 -delete
