package api

import (
	"reflect"
	"testing"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire/wiretest"
)

func TestAdminDocumentsMatchGolden(t *testing.T) {
	got := map[string]string{}
	for name, h := range adminOperations() {
		if name == adminapi.MirrorPeerOperation { // package mirror has its documents and their golden file
			continue
		}
		signature := reflect.TypeOf(h.function)
		got[name+" arguments"] = wiretest.Documents(t, signature.In(2))
		got[name+" result"] = wiretest.Documents(t, signature.Out(0))
	}
	wiretest.Golden(t, "testdata/admin.golden", got)
}
