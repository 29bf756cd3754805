package health

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

// Webhooks and the consoles of other brokers read these strings.
func TestResourcesAreStringsInJSON(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("g", 300-len("group "))
	for want, finding := range map[string]Finding{
		`["cluster"]`:                 {},
		`["broker 2"]`:                {Brokers: []int32{2}, Topics: []string{"orders"}},
		`["group ","group broker 2"]`: {Groups: []string{"", "broker 2"}},
		`["group ` + long + `…"]`:     {Groups: []string{long + "g"}},
	} {
		_, subjects := finding.Resources()
		encoded, err := json.Marshal(subjects)
		if err != nil || string(encoded) != want {
			t.Errorf("got %s and error %v, want %s", encoded, err, want)
		}

		var decoded []Resource
		if err := json.Unmarshal(encoded, &decoded); err != nil || !slices.Equal(decoded, subjects) {
			t.Errorf("%s decodes to %v and error %v, want %v", want, decoded, err, subjects)
		}
	}
}
