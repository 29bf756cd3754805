package controller

import (
	"maps"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestRecordedGroupsBelongToTheMirrorAndItsCoordinator(t *testing.T) {
	t.Parallel()
	f := newMirrorFixture(t)
	expect := func(want map[string]string) {
		t.Helper()
		if got := f.image().Config(metadata.MirrorResource, "m"); !maps.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	}

	req := MirrorGroups{Mirror: "m", Version: f.version, Groups: []MirrorGroup{{"a", new("1")}, {"b", new("2")}, {"c", new("3")}}}
	f.ok(f.RecordGroups(req))
	req.Groups = []MirrorGroup{{Name: "a"}}
	f.ok(f.RecordGroups(req))
	expect(map[string]string{"b": "2", "c": "3"})

	f.ok(f.Claim("m"))
	req.Groups = []MirrorGroup{{Name: "b"}}
	f.rejected(wire.InvalidUpdateVersion)(f.RecordGroups(req))
	expect(map[string]string{"b": "2", "c": "3"})

	f.ok(f.Delete(MirrorSelection{Mirror: "m"}))
	expect(nil)
}
