#!/usr/bin/env bash
# Runs one benchmark for make bench NAME=… ARGS="…". Use a quiet machine. go doc ./bench describes the method.
#
#   fleet       saturate one core of brolga and of Kafka with many clients (make deps DEPS=kafka, 12 minutes); ARGS="-pairs 3 keyed"
#   network     the same with three replicas and a round trip of 1 to 2 ms (root, make deps DEPS=kafka, 8 minutes)
#   catch-up    measure writers beside a consumer that reads from the disk (make deps DEPS=kafka, 8 minutes)
#   durable     measure fsync with real clients and on slow disks (make deps DEPS=clients, 25 minutes); ARGS="-pairs 3 produce"
#   perf-test   compare brolga and Kafka under Kafka's Java perf tests (make deps DEPS=kafka, 17 minutes); ARGS="-durability os"
#   key-order   compare key order with a consumer group, and with and without a backlog (make deps DEPS=clients, 5 minutes)
#   features    time each feature at two sizes (make deps DEPS="clients readers", 5 minutes); ARGS="-scale 4 consume apply"
#   kafka       compare the startup time and idle memory with Kafka's (make deps DEPS=kafka, 2 minutes)
#   workload    compare brolga and Kafka under real clients (45 minutes); ARGS="-report DIRECTORY -bootstrap-server HOST:PORT"
#   guard       fail if brolga has become slower than the commit in bench/compare/baseline.txt (5 minutes)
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

once() { go test -tags integration -p 1 -run '^$' -bench . -benchtime 1x -timeout 60m "$@"; }

name=${1:-}
[ $# = 0 ] || shift
case $name in
  fleet | network | catch-up | durable | features | perf-test | kafka | workload | guard)
    go build -o bin/bench ./bench
    bin/bench "$name" "$@"
    ;;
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
