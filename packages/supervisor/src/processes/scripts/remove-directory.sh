#!/bin/sh
# Removes the directory $1, even if it contains read-only directories, as a release does.

# A directory that cannot be entered is changed at once, and the others in batches. Files stay as they are, because they can be
# hard links to the files of others.
find "$1" -type d \( ! -perm -500 -exec chmod u+rwx {} \; -o ! -perm -200 -exec chmod u+w {} + \) 2>/dev/null
rm -rf "$1"
