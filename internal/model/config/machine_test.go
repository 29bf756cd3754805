package config_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
)

func forMachine(t *testing.T, cores int, heapBytes int64, overrides string) *config.Static {
	t.Helper()
	s, err := config.Load(config.Standalone(), strings.Fields(overrides))
	if err != nil {
		t.Fatal(err)
	}
	return s.ForMachine(cores, heapBytes)
}

func TestFetchersFollowTheMachine(t *testing.T) {
	for _, c := range []struct {
		cores              int
		heapBytes          int64
		overrides          string
		fetchers, response int
	}{
		{1, 0, "", 1, 10 << 20}, {2, 0, "", 1, 10 << 20}, {4, 0, "", 2, 5 << 20}, {8, 0, "", 4, 10 << 18}, {512, 0, "", 16, 1 << 20},
		{32, 0, "num.replica.fetchers=3", 3, 10 << 20},
		{32, 0, "replica.fetch.response.max.bytes=7", 16, 7},
		{32, 0, "replica.fetch.max.bytes=8000000", 16, 8000000},
		{32, 0, "replica.fetch.max.bytes=80000000", 16, 10 << 20},
		{32, 1365 << 20, "", 16, 1 << 20},
		{32, 170 << 20, "", 5, 2 << 20},
		{32, 1365 << 20, "message.max.bytes=10000000", 4, 10 << 18},
		{32, 1365 << 20, "replica.fetch.max.bytes=10000000", 4, 10000000},
		{32, 1365 << 20, "replica.fetch.response.max.bytes=10000000", 4, 10000000},
		{32, 682 << 20, "replica.fetch.response.max.bytes=104857600", 1, 100 << 20},
		{32, 341 << 20, "message.max.bytes=30000000", 1, 10 << 20},
	} {
		s := forMachine(t, c.cores, c.heapBytes, c.overrides)
		equal(t, fmt.Sprint(c), []int{s.Int("num.replica.fetchers"), s.Int("replica.fetch.response.max.bytes")}, []int{c.fetchers, c.response})
	}
}

// The log and brolga doctor would otherwise tell the operator to correct a value that is in no file.
func TestDerivedValuesAreDefaults(t *testing.T) {
	const key = "num.replica.fetchers"
	e := config.Effective{Static: forMachine(t, 8, 0, ""), Cluster: map[string]string{key: "8"}}
	equal(t, "overridden keys", len(e.Overridden()), 0)
	equal(t, "synonyms", e.BrokerSynonyms(key), []config.Synonym{
		{Name: key, Value: "8", Source: config.SourceDynamicDefaultBroker}, {Name: key, Value: "4", Source: config.SourceDefault},
	})
	value, source, _ := e.Get("replica.fetch.response.max.bytes")
	equal(t, "response size", []any{value, source}, []any{"2621440", config.SourceDefault})
}
