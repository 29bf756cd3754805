package pattern

import (
	"strings"
	"testing"
)

func TestCompileLimitsTheExpandedSize(t *testing.T) {
	for expr, ok := range map[string]bool{
		`orders-.*|payments-\d{1,10}|\pL+`:            true,
		strings.Repeat("a-topic-name|", 2000):         true,
		"(?:" + strings.Repeat("a", 3000) + "){1000}": false,
		`((ab|cd|e){30}x{30}){30}{1}(`:                false,
		strings.Repeat(`\pL`, 5000):                   false,
		strings.Repeat("[a-z]{1000}", 100):            false,
	} {
		if _, err := Compile(expr); (err == nil) != ok {
			t.Errorf("Compile(%.40q) returned %v, want success %t", expr, err, ok)
		}
	}
}
