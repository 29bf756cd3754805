package config_test

import (
	"runtime"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/pattern"
	"github.com/brolga-io/brolga/internal/model/config"
)

func TestClientMetricsPatternIsNotExpanded(t *testing.T) {
	configs := map[string]string{"match": "client_id=(?:" + strings.Repeat("a", 3000) + "){1000}"}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := config.ValidateClientMetrics(configs, new(pattern.Budget(pattern.MaxCost)).Check)
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; err == nil || allocated > 16<<20 {
		t.Errorf("validation allocated %d MiB and returned %v, want at most 16 MiB and an error", allocated>>20, err)
	}
}
