package acl

import (
	"testing"

	"github.com/brolga-io/brolga/internal/client/manage"
)

func TestAnACLCoversTheAddressesInItsRange(t *testing.T) {
	for _, aclHost := range []string{"10.0.0.0/8", "::ffff:10.0.0.0/104"} {
		for address, want := range map[string]bool{"10.1.2.3": true, "::ffff:10.1.2.3": true, "11.1.2.3": false} {
			flags := aclFlags{host: address}
			if got := flags.covers(manage.ACL{Host: aclHost}); got != want {
				t.Errorf("an ACL for %s covers %s: got %t, want %t", aclHost, address, got, want)
			}
		}
	}
}

func TestAnACLCoversTheNamesThatItsPatternMatches(t *testing.T) {
	flags := aclFlags{names: map[manage.ACLResource][]string{"TOPIC": {"orders"}}}
	for entry, want := range map[manage.ACL]bool{
		{Pattern: manage.PatternLiteral, Name: "orders"}: true,
		{Pattern: manage.PatternLiteral, Name: "*"}:      true,
		{Pattern: manage.PatternLiteral, Name: "ord"}:    false,
		{Pattern: manage.PatternPrefixed, Name: "ord"}:   true,
		{Pattern: manage.PatternPrefixed, Name: "*"}:     false,
	} {
		entry.Resource = "TOPIC"
		if got := flags.covers(entry); got != want {
			t.Errorf("the %s ACL for %q covers orders: got %t, want %t", entry.Pattern, entry.Name, got, want)
		}
	}
}
