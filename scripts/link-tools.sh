#!/bin/sh
# Creates symlinks next to the binary for every tool that `brolga help` lists, both without
# the .sh suffix (as in Confluent's packages) and with it (as in Apache's).
set -eu

cd "${1:?usage: scripts/link-tools.sh DIRECTORY}"
./brolga help | sed -n 's/^  \(kafka-[a-z0-9-]*\) .*/\1/p' | while read -r tool; do
	ln -sf brolga "$tool"
	ln -sf brolga "$tool.sh"
done
