package console

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// The preset form trims names, which would turn some of these into wildcards.
func TestNoACLIsSuggestedForMisleadingNames(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		principal, group string
		suggested        bool
	}{
		{"User:CN=Zoë Day,O=Example", "order service", true},
		{"User:alice", "*\u0085", false},
		{"User:alice", " *", false},
		{"User:alice", "orders\u202e", false},
		{"User:* ", "orders", false},
		{"User:*\ufeff", "orders", false},
	} {
		v, ok := clientErrorView(adminapi.ClientError{ClientErrorKey: adminapi.ClientErrorKey{
			Principal: c.principal, ResourceType: int8(auth.Group), ResourceName: c.group, Operation: int8(auth.Read),
		}})
		if !ok || (v.ACL != nil) != c.suggested {
			t.Errorf("%q on group %q: %s", c.principal, c.group, v.Sentence)
		}
	}
}
