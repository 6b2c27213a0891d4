#!/bin/sh
# Succeeds if the directory $1, or the nearest one above it that exists, is writable.

path=$1
until test -e "$path"; do path=$(dirname -- "$path"); done
test -w "$path"
