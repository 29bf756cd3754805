//go:build integration

package compat

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/test/framework/harness"
)

type versionRange struct{ min, max int16 }

// recordedAPIVersions returns the APIs that a Kafka 4.4.0 broker with the default configuration offers to clients.
func recordedAPIVersions(t *testing.T) map[int16]versionRange {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(harness.Root(t), "internal/cli/testdata/golden/4.4.0/api_versions/brokers.txt"))
	if err != nil {
		t.Fatal(err)
	}
	number := func(text string) int16 {
		n, err := strconv.ParseInt(text, 10, 16)
		if err != nil {
			t.Fatal(err)
		}
		return int16(n)
	}
	offered := map[int16]versionRange{}
	for _, m := range regexp.MustCompile(`\((\d+)\): (\d+)(?: to (\d+))? \[`).FindAllStringSubmatch(string(raw), -1) {
		offered[number(m[1])] = versionRange{number(m[2]), number(cmp.Or(m[3], m[2]))}
	}
	return offered
}

// TestAPIVersionsMatchKafka verifies that a broker offers exactly the APIs and versions that Kafka offers to clients.
func TestAPIVersionsMatchKafka(t *testing.T) {
	t.Parallel()
	want := recordedAPIVersions(t)
	resp, err := kmsg.NewPtrApiVersionsRequest().RequestWith(t.Context(), harness.NewFranz(t, harness.Start(t).Address))
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range resp.ApiKeys {
		got := versionRange{k.MinVersion, k.MaxVersion}
		if recorded, ok := want[k.ApiKey]; !ok {
			t.Errorf("%s (%d) is offered, but Kafka does not offer it", kmsg.NameForKey(k.ApiKey), k.ApiKey)
		} else if got != recorded {
			t.Errorf("%s (%d) has versions %v, want %v", kmsg.NameForKey(k.ApiKey), k.ApiKey, got, recorded)
		}
		delete(want, k.ApiKey)
	}
	for key, versions := range want {
		t.Errorf("%s (%d) is not offered, want versions %v", kmsg.NameForKey(key), key, versions)
	}
}
