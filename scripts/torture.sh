#!/usr/bin/env bash
# Runs short torture rounds, each with different faults. An inconclusive round is repeated once
# with a longer duration. Rounds 2, 3 and 6 require root.
#
#   scripts/torture.sh [ROUND…]   default: all six
set -uo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh

go build -o bin/torture ./test/fault/torture || exit 1
dir=$(mktemp -d)
failed=()
trap '[ ${#failed[@]} -gt 0 ] || rm -rf "$dir"' EXIT # keep the data of failed rounds
trap 'exit 130' INT TERM

round() { # seed faults [flag…]
  local seed=$1 faults=$2 seconds code
  shift 2
  for seconds in 20 45; do
    bin/torture -seconds $seconds -rate 1000 -seed "$seed" -faults "$faults" -nodes 3 -dir "$dir" "$@" &
    wait $!
    code=$?
    [ $code = 3 ] || break
  done
  [ $code = 0 ] || failed+=("$faults: exit code $code")
}

[ $# -gt 0 ] || set -- 1 2 3 4 5 6
for number in "$@"; do
  if [[ $number = [236] && $(id -u) != 0 ]]; then
    failed+=("round $number requires root for network faults and power failures")
    continue
  fi
  case $number in
    1) round 1 kill,pause,topics -durability fsync -library librdkafka ;;
    2) round 2 partition,slow,kill -durability fsync -library franz-go ;;
    3) round 3 blackout -durability fsync -library franz-go ;;
    4) round 4 damage,proxy -durability os -library franz-go ;;
    5) round 5 store,kill -durability fsync -library franz-go -members ;;
    6) round 6 outage -durability os -library franz-go -roles dedicated -seconds 75 ;; # long enough for each of its four faults
    *) failed+=("unknown round $number") ;;
  esac
done

for f in "${failed[@]}"; do
  echo "torture: $f"
done
[ ${#failed[@]} = 0 ]
