package console

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// formatDecisions formats access decisions in the form "User:ada@* yes acl".
func formatDecisions(verdicts []view.AccessVerdict) string {
	var lines []string
	for _, v := range verdicts {
		lines = append(lines, fmt.Sprintf("%s@%s %s %s", v.Principal, v.Host, map[bool]string{true: "yes", false: "no"}[v.Allowed], v.By))
	}
	return strings.Join(lines, "\n")
}

func readACL(principal, host string, p auth.Permission, name string, pattern auth.PatternType) auth.ACL {
	return auth.ACL{
		ResourceType: auth.Topic, PatternType: pattern, ResourceName: name, Principal: principal, Host: host, Operation: auth.Read, Permission: p,
	}
}

// TestAccessDecisionsByHost verifies that an ACL limited to some addresses gets its own row, and that a range containing a
// narrower rule is evaluated at an address outside that rule.
func TestAccessDecisionsByHost(t *testing.T) {
	acls := []auth.ACL{
		readACL("User:ada", "10.0.0.0/8", auth.Allow, "orders", auth.Literal),
		readACL("User:*", "10.0.0.0/16", auth.Deny, "ord", auth.Prefixed),
		readACL("User:ada", "10.2.3.4", auth.Deny, "*", auth.Literal),
		readACL("User:eve", "*", auth.Allow, "orders", auth.Literal),
	}
	a := accessCheck{resource: auth.Topic, name: "orders", operation: auth.Read, relevant: acls, index: new(auth.Index).Change(nil, acls),
		settings: auth.Authorizer{Super: []auth.Principal{auth.User("root")}}}
	want := `User:root@* yes superUser
User:ada@* no noAcl
User:ada@10.0.0.0/8 yes acl
User:eve@* yes acl
User:eve@10.0.0.0/16 no acl
User:*@* no noAcl`
	if got := formatDecisions(a.decisions()); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	a.principal, a.host = auth.User("ada"), netip.MustParseAddr("10.2.3.4")
	if got := formatDecisions(a.decisions()); got != "User:ada@10.2.3.4 no acl" {
		t.Error(got)
	}
}

func TestAddressOfAvoidsNarrowerRanges(t *testing.T) {
	parse := func(texts ...string) (all []netip.Prefix) {
		for _, text := range texts {
			all = append(all, netip.MustParsePrefix(text))
		}
		return all
	}
	for _, c := range []struct {
		all  []netip.Prefix
		want string
	}{
		{parse("10.0.0.0/8"), "10.0.0.0"},
		{parse("10.0.0.0/8", "10.0.0.0/16"), "10.1.0.0"},
		{parse("10.0.0.0/8", "10.0.0.0/9", "10.128.0.0/9"), "none"},
		{parse("0.0.0.0/0", "0.0.0.0/1", "128.0.0.0/1"), "none"},
		{parse("fe80::/10", "fe80::/64"), "fe80:0:0:1::"},
	} {
		got, ok := addressOf(c.all[0], c.all)
		if text := map[bool]string{true: got.String(), false: "none"}[ok]; text != c.want {
			t.Errorf("%v: %s, not %s", c.all, text, c.want)
		}
	}
}

// TestACLRoutes verifies that ACLs can be added, listed, evaluated and removed.
func TestACLRoutes(t *testing.T) {
	w := newSecured(t)
	w.login("root", "pw")
	deny := manage.ACL{
		Resource: "TOPIC", Pattern: manage.PatternPrefixed, Name: "ord", Principal: "User:ada", Host: "*", Operation: "READ",
		Permission: manage.PermissionDeny,
	}
	done := get[jsontype.Done](w, "POST", "acls?dryRun=true", deny)
	if want := "acl create --principal User:ada --operation read --topic ord --prefixed --deny -b "; !strings.Contains(done.Command, want) ||
		!strings.HasSuffix(done.Command, "--command-config client.properties") {
		t.Errorf("command %s", done.Command)
	}
	may := func(user string) string {
		a := get[view.Access](w, "GET", "access?resource=TOPIC&name=orders&operation=READ&principal=User:"+user, nil)
		return formatDecisions(a.Verdicts)
	}
	if got := may("ada"); got != "User:ada@* yes acl" {
		t.Error(got)
	}
	get[jsontype.Done](w, "POST", "acls", deny)
	if got := may("ada"); got != "User:ada@* no acl" {
		t.Error(got)
	}
	if page := get[view.ACLPage](w, "GET", "acls?q=ada&resource=TOPIC", nil); page.Matched != 2 || page.ACLs[0] != deny {
		t.Errorf("%+v", page)
	}
	get[jsontype.Done](w, "POST", "acls/remove", deny)
	w.rejected("POST", "acls/remove", deny, 404, "NOT_FOUND")
	if got := may("ada"); got != "User:ada@* yes acl" {
		t.Error(got)
	}
	w.rejected("POST", "acls", manage.ACL{}, 400, "INVALID_REQUEST")
}

// TestWithoutAuthorizer verifies the error for a cluster that has no authorizer.
func TestWithoutAuthorizer(t *testing.T) {
	w := newTestEnv(t)
	if m := get[view.Meta](w, "GET", "/api/v1/meta", nil); m.LoginRequired {
		t.Errorf("%+v", m)
	}
}
