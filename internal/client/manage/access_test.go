package manage_test

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/brolga-io/brolga/internal/client/manage"
)

func login(user string) kgo.Opt {
	return kgo.SASL(scram.Auth{User: user, Pass: "pw"}.AsSha256Mechanism())
}

// newSecured connects as a super user. The user ada may read the topic orders.
func newSecured(t *testing.T) *fixture {
	t.Helper()
	read := kfake.ACL{
		Resource: kmsg.ACLResourceTypeTopic, Name: "orders", Pattern: kmsg.ACLResourcePatternTypeLiteral,
		Operation: kmsg.ACLOperationRead, Allow: true,
	}
	return start(t, []kgo.Opt{login("root")}, kfake.NumBrokers(1), kfake.EnableSASL(), kfake.EnableACLs(),
		kfake.Superuser("SCRAM-SHA-256", "root", "pw"), kfake.User("SCRAM-SHA-256", "ada", "pw", read))
}

// TestACLs verifies that ACLs can be added, listed and removed, and that each field is validated.
func TestACLs(t *testing.T) {
	t.Parallel()
	f := newSecured(t)
	deny := manage.ACL{
		Resource: "TOPIC", Pattern: manage.PatternPrefixed, Name: "ord", Principal: "User:ada", Host: "*", Operation: "READ",
		Permission: manage.PermissionDeny,
	}
	f.check(errorOf(f.CreateACLs([]manage.ACL{deny})))
	switch all, err := f.ACLs(); {
	case err != nil:
		t.Errorf("listing the ACLs: %v", err)
	case len(all) != 2:
		t.Errorf("got the ACLs %+v, want 2", all)
	case all[0] != deny:
		t.Errorf("the first ACL is %+v, want %+v", all[0], deny)
	}
	for _, want := range []int{1, 0} {
		if deleted, err := f.DeleteACLs([]manage.ACL{deny}); err != nil || deleted != want {
			t.Errorf("deleted %d ACLs, want %d: %v", deleted, want, err)
		}
	}
	for field, change := range map[string]func(*manage.ACL){
		"resource":   func(a *manage.ACL) { a.Resource = "BROKER" },
		"name":       func(a *manage.ACL) { a.Name = "" },
		"operation":  func(a *manage.ACL) { a.Operation = "LOOK" },
		"principal":  func(a *manage.ACL) { a.Principal = "ada" },
		"host":       func(a *manage.ACL) { a.Host = "ada.example" },
		"permission": func(a *manage.ACL) { a.Permission = "" },
	} {
		bad := deny
		change(&bad)
		if p := f.rejected(errorOf(manage.ParseACL(bad)), 400, "INVALID_REQUEST"); p.Field != field {
			t.Errorf("%s: %+v", field, p)
		}
	}
}

func TestDryRunOfAUserChangeNeedsAlter(t *testing.T) {
	t.Parallel()
	describe := kfake.ACL{
		Resource: kmsg.ACLResourceTypeCluster, Name: "kafka-cluster", Pattern: kmsg.ACLResourcePatternTypeLiteral,
		Operation: kmsg.ACLOperationDescribe, Allow: true,
	}
	f := start(t, []kgo.Opt{login("ada")}, kfake.NumBrokers(1), kfake.EnableSASL(), kfake.EnableACLs(),
		kfake.Superuser("SCRAM-SHA-256", "root", "pw"), kfake.User("SCRAM-SHA-256", "ada", "pw", describe))
	f.check(errorOf(f.operation().ListUsers()))

	for _, op := range []*manage.Operation{f.operation(), f.dryRun()} {
		f.rejected(errorOf(op.CreateUser(manage.NewPassword{Name: "eve", Password: "pw"})), 403, "CLUSTER_AUTHORIZATION_FAILED")
		f.rejected(errorOf(op.SetPassword(manage.NewPassword{Name: "root", Password: "pw"})), 403, "CLUSTER_AUTHORIZATION_FAILED")
		f.rejected(errorOf(op.DeleteUser("root", false)), 403, "CLUSTER_AUTHORIZATION_FAILED")
	}
}

func TestOnlyEnabledScramMechanismsAreOffered(t *testing.T) {
	t.Parallel()
	f := newSecured(t)
	f.cluster.Mechanisms = []string{"PLAIN", "SCRAM-SHA-256"}
	if got, err := f.operation().ListUsers(); err != nil || !slices.Equal(got.Mechanisms, []manage.ScramMechanism{"SCRAM-SHA-256"}) {
		t.Errorf("offered %v, %v", got.Mechanisms, err)
	}
	disabled := manage.NewPassword{Name: "eve", Password: "pw", Mechanism: "SCRAM-SHA-512"}
	if done, err := f.dryRun().CreateUser(disabled); err != nil || len(done.Warnings) != 1 {
		t.Errorf("no warning for a disabled mechanism: %+v, %v", done, err)
	}
	f.check(errorOf(f.operation().CreateUser(manage.NewPassword{Name: "eve", Password: "pw"})))
	f.check(f.client(login("eve")).Ping(t.Context()))
}
