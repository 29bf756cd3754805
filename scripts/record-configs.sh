#!/usr/bin/env bash
# Records the pinned Kafka version's configuration key definitions in internal/model/config/testdata,
# and its responses to dynamic configuration changes in test/e2e/compat/testdata.
# Requires make deps DEPS=kafka.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh
java -cp 'test/e2e/compat/java/target/broker/*' test/e2e/compat/java/src/RecordConfigs.java internal/model/config/testdata
COMPAT_TARGET=kafka go test -tags integration ./test/e2e/compat -run "TestDynamicConfigs$" -update
wc -l internal/model/config/testdata/*.tsv test/e2e/compat/testdata/dynamic_configs.tsv
