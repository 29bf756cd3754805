#!/usr/bin/env bash
# Runs one benchmark for make bench NAME=… ARGS="…". Use a quiet machine. go doc ./bench describes the method.
#
#   durable     measure fsync against os and Kafka, also on slow disks (make deps DEPS=clients, 25 minutes); ARGS="-pairs 3 produce"
#   perf-test   compare brolga and Kafka under Kafka's Java perf tests (make deps DEPS=kafka, 17 minutes); ARGS="-dir /dev/shm"
#   key-order   compare key order with a consumer group, and with and without a backlog (make deps DEPS=clients, 5 minutes)
#   features    time each feature at two sizes (make deps DEPS="clients readers", 5 minutes); ARGS="-scale 4 consume apply"
#   baseline    compare single operations with a minimal broker; ARGS="produce fetch-tail" selects by name or prefix
#   kafka       the same with Apache Kafka (make deps); ARGS="-quick -report FILE produce startup"
#   workload    compare brolga and Kafka under real clients (45 minutes); ARGS="-report DIRECTORY -bootstrap-server HOST:PORT"
#   scale       time a probe's writes while three nodes create, restart, expire and delete 50,000 partitions; ARGS="-partitions 10000"
#   steady      chart latency, memory and descriptors of brolga and Kafka over 30 minutes each (make deps); ARGS="-report DIRECTORY"
#   guard       fail if a benchmark has regressed against bench/guard/baseline.json
#   tiered      measure tiered storage against its targets and against Kafka (make deps DEPS="s3 kafka brokers")
#   backup      measure backup and restore against their targets (make deps DEPS=s3)
#   mirror      measure mirroring against its targets and against MirrorMaker 2 (make deps DEPS="kafka apps")
#   tables      measure Iceberg tables against their targets (make deps DEPS=readers)
#   controller  measure the controller of a large cluster; BROKERS=1000 PARTITIONS=1000000
#   packages    run the Go benchmarks of all packages
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh
export BROLGA=$PWD/bin/brolga

# program NAME PACKAGE ARGUMENT… builds and runs a benchmark program.
program() {
  go build -o "bin/$1" "$2"
  "bin/$1" "${@:3}"
}

once() { go test -tags integration -p 1 -run '^$' -bench . -benchtime 1x -timeout 60m "$@"; }

name=${1:-}
[ $# = 0 ] || shift
case $name in
  baseline) program bench ./bench "$@" ;;
  durable | features | perf-test | kafka | workload | scale | guard) program bench ./bench "$name" "$@" ;;
  steady) program bench ./bench steady -report bin "$@" ;;
  tiered)
    once ./test/e2e/tiering ./internal/storage/remote/remotelog "$@"
    go test -run '^$' -bench Pointers -benchtime 1x ./internal/broker/controller
    ;;
  key-order) once ./test/e2e/compat -bench KeyOrder "$@" ;;
  backup | mirror | tables) once "./test/e2e/$name" "$@" ;;
  controller)
    export BROKERS=${BROKERS:-1000} PARTITIONS=${PARTITIONS:-1000000}
    go test ./internal/broker/controller -count 1 -timeout 30m -run '^TestScale$' -v "$@"
    ;;
  packages) go test ./... -run '^$' -bench . -benchmem "$@" ;;
  *)
    [ -z "$name" ] || echo "There is no benchmark named $name." >&2
    echo 'Usage: make bench NAME=… [ARGS="…"], with one of these names:' >&2
    sed -n 's/^#   /  /p' "$0" >&2
    exit 2
    ;;
esac
