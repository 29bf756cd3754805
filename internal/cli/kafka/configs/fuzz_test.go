package configs

import (
	"testing"

	"github.com/brolga-io/brolga/internal/cli/joptsimple"
)

// FuzzOptionValues checks that no option value makes a parser panic.
func FuzzOptionValues(f *testing.F) {
	for _, s := range []string{"k=v,l=[a,b]", "1024", "", "=", "[", ":"} {
		f.Add(s)
	}
	f.Fuzz(func(_ *testing.T, text string) {
		_, _ = parseAddConfig(text)
		_, _ = parseQuota("producer_byte_rate", text)
		_ = joptsimple.ParseKeyValues([]string{text})
	})
}
