package daemon

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/service/console/sso/ssotest"
)

func TestGroupsAndRolesApplyToConsoleAndRegistry(t *testing.T) {
	t.Parallel()
	idp := ssotest.Start(t, time.Now)
	n := start(t, t.TempDir(), ssoSettings(idp, anyRegistryPort, "sasl.oauthbearer.groups.claim.name=groups",
		"super.users=User:ANONYMOUS;User:carol")...)
	t.Cleanup(n.stop)
	acls := kadm.NewACLs().Topics("payroll").ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpAll)
	must(kadm.NewClient(producePayroll(t, n)).CreateACLs(t.Context(), acls.Allow("Role:finance").Deny("Group:interns")))(t)
	cluster := strings.TrimSuffix(payroll, "/topics/payroll")
	admin := newBrowser(t, n, "127.0.0.1").login("carol")
	admin.expect(http.StatusOK, "POST", cluster+"/roles", `{"name":"finance","members":["Group:staff"]}`)
	mustContain(t, admin.expect(http.StatusOK, "GET", cluster+"/roles", ""), `"members":["Group:staff"],"allows":1`)
	const question = "/access?resource=TOPIC&name=payroll&operation=READ&principal=User:alice&groups=staff"
	mustContain(t, admin.expect(http.StatusOK, "GET", cluster+question, ""), "member of Role:finance through Group:staff")
	mustContain(t, admin.expect(http.StatusOK, "GET", cluster+question+",interns", ""), "DENY takes precedence")

	signOn := func(groups ...string) *browser {
		idp.Set(func(p *ssotest.Behavior) { p.Claims = func(_, access map[string]any) { access["groups"] = groups } })
		b := newBrowser(t, n, "127.0.0.1")
		mustEqual(t, b.signOn(idp, "alice"), "alice")
		return b
	}
	staff, intern := signOn("staff"), signOn("staff", "interns")
	subject := cluster + "/subjects/payroll-value"
	mustContain(t, staff.expect(http.StatusOK, "GET", payroll+"/messages", ""), "confidential")
	staff.expect(http.StatusOK, "POST", subject+"/versions", `{"type":"AVRO","schema":"\"string\""}`)
	staff.expect(http.StatusForbidden, "DELETE", cluster+"/roles/finance", "")
	intern.expect(http.StatusNotFound, "GET", payroll, "")
	intern.expect(http.StatusForbidden, "GET", subject, "")
	admin.expect(http.StatusOK, "DELETE", cluster+"/roles/finance", "")
	staff.expect(http.StatusNotFound, "GET", payroll, "")
	staff.expect(http.StatusForbidden, "GET", subject, "")
}
