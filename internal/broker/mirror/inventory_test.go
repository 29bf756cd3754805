package mirror

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/mirrorgroup"
)

// RewindAdvice lets the remedies follow a message that only an unavailable coordinator causes.
const RewindAdvice = rewindAdvice

// The metadata of existing clusters holds these documents. Unknown names are ignored, so a renamed field would silently drop warnings,
// configs or start offsets from a failover.
func TestStoredDocumentsKeepTheirFormat(t *testing.T) {
	t.Parallel()
	for stored, value := range map[string]any{
		`{"Unmatched":[{"topic":"t","group":"u","reason":"r"}],"Recorded":true}`: inventory{
			Unmatched: []issue{{Topic: "t", Group: "u", Reason: "r"}}, Recorded: true,
		},
		`{"configs":{"k":"v"},"share":true,"starts":{"id":[1,2]}}`: mirrorgroup.State{
			Configs: map[string]string{"k": "v"}, Share: true, Starts: map[string][]int64{"id": {1, 2}},
		},
	} {
		if text, err := json.Marshal(value); err != nil || string(text) != stored {
			t.Errorf("wrote %s (error %v), want %s", text, err, stored)
		}
	}
}

func TestInventoryOfAnEarlierReleaseGivesConfigsAndSkipsNoJobs(t *testing.T) {
	t.Parallel()
	inv := inventoryOf(&metadata.Mirror{Inventory: `{"Unmatched":null,"ShareGroups":["s"],"Configs":[{"Group":"g","Key":"k","Value":"v"},` +
		`{"Group":"s","Key":"share.auto.offset.reset","Value":"latest"},{"Group":"s","Key":"k","Value":"w"}],"Complete":true}`})
	want := groupStates{
		"g": {Configs: map[string]string{"k": "v"}},
		"s": {Configs: map[string]string{"k": "w", "share.auto.offset.reset": "earliest"}},
	}
	if got := inv.groups(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
