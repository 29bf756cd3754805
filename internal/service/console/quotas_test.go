package console

import (
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// TestQuotas uses a cluster that, like Apache Kafka, does not report usage.
func TestQuotas(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	set := []view.QuotaValue{{Key: "producer_byte_rate", Value: 1024}}
	byPrecedence := []view.QuotaEntity{
		{User: new("ada"), ClientID: new("")}, {User: new("ada")}, {User: new("bob")}, {User: new(""), ClientID: new("c")}, {ClientID: new("c")},
	}
	for _, i := range []int{3, 2, 4, 0, 1} {
		get[jsontype.Done](w, "POST", "quotas", view.QuotaChange{Entity: byPrecedence[i], Set: set})
	}
	remove := view.QuotaChange{Entity: byPrecedence[0], Remove: []view.QuotaKey{"producer_byte_rate"}}
	const options = "--entity-name ada --entity-type clients --entity-default --delete-config producer_byte_rate"
	if done := get[jsontype.Done](w, "POST", "quotas?dryRun=true", remove); !strings.Contains(strings.Join(strings.Fields(
		strings.ReplaceAll(done.Command, "\\", "")), " "), options) {
		t.Errorf("command %s", done.Command)
	}
	list := get[view.QuotaList](w, "GET", "quotas", nil)
	if len(list.Quotas) != len(byPrecedence) {
		t.Fatalf("%+v", list)
	}
	for i, q := range list.Quotas {
		if !reflect.DeepEqual(q, view.Quota{Entity: byPrecedence[i], Values: set}) {
			t.Errorf("row %d: %+v", i, q)
		}
	}
	w.rejected("POST", "quotas", view.QuotaChange{Set: set}, http.StatusBadRequest, failure.CodeInvalid)
	w.rejected("POST", "quotas", view.QuotaChange{Entity: byPrecedence[0]}, http.StatusBadRequest, failure.CodeInvalid)
	if usage := get[view.QuotaUsage](w, "GET", "quotas/usage", nil); !usage.Unsupported {
		t.Errorf("%+v", usage)
	}
}
