package controller

import (
	"reflect"
	"testing"

	"github.com/brolga-io/brolga/internal/wire/wiretest"
)

func TestChangeStorageDocumentsMatchGolden(t *testing.T) {
	got := map[string]string{}
	for name, h := range storageHandlers() {
		signature := reflect.TypeOf(h)
		got[name+" arguments"] = wiretest.Documents(t, signature.In(2))
		got[name+" result"] = wiretest.Documents(t, signature.Out(0))
	}
	wiretest.Golden(t, "testdata/change_storage.golden", got)
}
