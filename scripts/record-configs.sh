#!/usr/bin/env bash
# Records what the pinned Kafka says about its config keys into
# internal/config/testdata, and what it answers to changes of them into
# test/compat/testdata. Needs the group kafka of scripts/deps.sh.
set -euo pipefail
cd "$(dirname "$0")/.."
java -cp 'test/compat/java/target/broker/*' test/compat/java/src/RecordConfigs.java internal/config/testdata
COMPAT_TARGET=kafka go test -tags integration ./test/compat -run "TestDynamicConfigs$" -update
wc -l internal/config/testdata/*.tsv test/compat/testdata/dynamic_configs.tsv
