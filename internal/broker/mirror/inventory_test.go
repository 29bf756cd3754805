package mirror

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

// The metadata of existing clusters holds these documents. inventoryOf ignores unknown names, so a renamed field would silently drop
// warnings from the report of a failover.
func TestInventoryKeepsItsStoredFormat(t *testing.T) {
	for stored, inv := range map[string]inventory{
		`{"Unmatched":null,"ShareGroups":null,"Configs":null,"Complete":false}`: {},
		`{"Unmatched":[{"topic":"t","group":"u","reason":"r"}],"ShareGroups":["s"],` +
			`"Configs":[{"Group":"g","Key":"k","Value":"v"}],"Complete":true}`: {
			Unmatched:   []issue{{Topic: "t", Group: "u", Reason: "r"}},
			ShareGroups: []string{"s"},
			Configs:     []groupConfig{{Group: "g", Key: "k", Value: "v"}},
			Complete:    true,
		},
	} {
		if text, err := json.Marshal(inv); err != nil || string(text) != stored {
			t.Errorf("wrote %s (error %v), want %s", text, err, stored)
		}
		if got := inventoryOf(&metadata.Mirror{Inventory: stored}); !reflect.DeepEqual(got, inv) {
			t.Errorf("read %+v from %s, want %+v", got, stored, inv)
		}
	}
}
