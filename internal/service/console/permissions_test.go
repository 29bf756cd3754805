package console

import (
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestDeniedActionsNameTheMissingACL(t *testing.T) {
	w := newSecured(t)
	w.login("ada", "pw")
	denied := get[view.Permissions](w, "GET", "permissions?topic=orders", nil).DeniedOnTopic
	if !slices.Contains(denied, "WRITE") || slices.Contains(denied, "READ") {
		t.Errorf("denied on orders: %v", denied)
	}
	record := view.Produce{Messages: []view.NewMessage{{}}}
	for _, c := range []struct {
		method, path string
		body         any
		code, want   string
	}{
		{"POST", "topics/orders/messages", record, "TOPIC", "You need WRITE on topic orders."},
		{"POST", "topics/orders/messages?dryRun=true", record, "TOPIC", "You need WRITE on topic orders."},
		{"POST", "topics/orders/purge", struct{}{}, "TOPIC", "You need DELETE on topic orders."},
		{"DELETE", "topics/orders", nil, "TOPIC", "You need DELETE on topic orders."},
		{"GET", "topics/orders/configs", nil, "TOPIC", "You need DESCRIBE_CONFIGS on topic orders."},
		{"POST", "topics", resources.NewTopic{Name: "new", Partitions: 1, ReplicationFactor: 1}, "TOPIC", "You need CREATE on topic new."},
		{"GET", "acls", nil, "CLUSTER", "You need DESCRIBE on the cluster."},
	} {
		if got := w.rejected(c.method, c.path, c.body, 403, c.code+"_AUTHORIZATION_FAILED").Message; got != c.want {
			t.Errorf("%s %s: got %q, want %q", c.method, c.path, got, c.want)
		}
	}
}

func TestSuperUserIsShownAsAllowed(t *testing.T) {
	w := newSecured(t)
	w.login("root", "pw")
	for user, want := range map[string]bool{"root": true, "bob": false} {
		got := get[view.Access](w, "GET", "access?resource=TOPIC&name=orders&operation=WRITE&principal=User:"+user, nil).Verdicts
		if len(got) != 1 || got[0].Allowed != want {
			t.Errorf("%s: got %+v, want allowed=%v", user, got, want)
		}
	}
}

func TestUserRoutes(t *testing.T) {
	w := newSecured(t, func(o *Options) { o.Clusters[0].Mechanisms = []string{"PLAIN", "SCRAM-SHA-256"} })
	w.login("root", "pw")
	if got := get[manage.UserList](w, "GET", "users", nil).Mechanisms; !slices.Equal(got, []manage.ScramMechanism{"SCRAM-SHA-256"}) {
		t.Errorf("offered %v", got)
	}
	get[jsontype.Done](w, "POST", "users", manage.NewPassword{Name: "eve", Password: "pw"})
	w.login("eve", "pw")
}
