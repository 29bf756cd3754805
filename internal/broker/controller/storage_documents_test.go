package controller

import (
	"reflect"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/model/wire/wiretest"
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

func TestRemoteLogDocumentKeepsEveryField(t *testing.T) {
	l := metadata.RemoteLog{
		Manifest:    metadata.ManifestLocation{Object: wire.UUID{1}, Generation: 2, Offset: 3, Length: 4},
		StartOffset: 5, EndOffset: 6, LastEpoch: 7, Bytes: 8, Version: 9,
	}
	if got := RemoteLogDocuments([]metadata.RemoteLog{l})[0].RemoteLog(); got != l {
		t.Errorf("%+v became %+v", l, got)
	}
}
