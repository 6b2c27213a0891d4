#!/bin/sh
# Removes the directory $1, even if it contains read-only directories, such as those of Go's module cache.

rm -rf "$1" 2>/dev/null && exit
# A directory that cannot be entered is changed at once, and the others in batches. Files stay as they are, because they can be
# hard links to the files of others.
find "$1" -type d \( ! -perm -500 -exec chmod u+rwx {} \; -o ! -perm -200 -exec chmod u+w {} + \) 2>/dev/null
rm -rf "$1"
