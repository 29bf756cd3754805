package oauth

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/auth"
)

func TestGroupClaims(t *testing.T) {
	const rejected = "rejected"
	for _, tc := range []struct{ claim, claims, want string }{
		{"groups", `{"groups":["b","a","b"]}`, "a|b"},
		{"groups", `{"groups":["CN=x,OU=y z"]}`, "CN=x,OU=y z"},
		{"groups", `{"groups":"a"}`, "a"},
		{"groups", `{}`, ""},
		{"realm.roles", `{"realm":{"roles":["a"]}}`, "a"},
		{"https://example.com/groups", `{"https://example.com/groups":["a"]}`, "a"},
		{"access.my.app.roles", `{"access":{"my.app":{"roles":["a"]}}}`, "a"},
		{"realm.roles", `{"realm":["a"]}`, rejected},
		{"groups", `{"groups":"a,b"}`, rejected},
		{"groups", `{"groups":["a",1]}`, rejected},
		{"groups", `{"groups":{"a":true}}`, rejected},
		{"groups", `{"groups":["a\nb"]}`, rejected},
		{"groups", `{"groups":["` + strings.Repeat("a", 513) + `"]}`, rejected},
		{"groups", `{"groups":[` + strings.Repeat(`"a",`, auth.MaxGroups) + `"b"]}`, rejected},
		{"groups", `{"_claim_names":{"groups":"src1"}}`, rejected},
		{"groups", `{"hasgroups":true}`, rejected},
	} {
		claims := map[string]any{"sub": "alice"}
		if err := json.Unmarshal([]byte(tc.claims), &claims); err != nil {
			t.Fatal(err)
		}
		user, err := principalOf(claims, "sub", tc.claim)
		got := strings.Join(slices.Collect(user.Groups.All()), "|")
		if err != nil {
			got = rejected
		}
		if got != tc.want || user.Groups.Reported() != (err == nil) {
			t.Errorf("%.80s: got %q, %v, want %q", tc.claims, got, err, tc.want)
		}
		if user, err := principalOf(claims, "sub", ""); user != auth.User("alice") || err != nil {
			t.Errorf("%.80s without a configured claim: got %v, %v", tc.claims, user, err)
		}
	}
}
