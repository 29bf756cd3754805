package configs

import (
	"fmt"
	"strings"
	"testing"
)

// TestScramNeedsPassword verifies that an empty password is rejected, because anyone could authenticate with it.
func TestScramNeedsPassword(t *testing.T) {
	for value, want := range map[string]string{
		"password=": "Password must not be empty", "iterations=4096,password=": "Password must not be empty", "password=a": "",
	} {
		_, err := scramUpsertion("u", "SCRAM-SHA-256", value)
		if got := fmt.Sprint(err); (want == "" && err != nil) || (want != "" && !strings.HasSuffix(got, want)) {
			t.Errorf("%s: %s, want %q", value, got, want)
		}
	}
}
