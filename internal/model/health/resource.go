package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// Resource is something that a finding affects. In JSON it is a string, such as "broker 2" or "topic orders".
type Resource struct {
	Kind string // broker, controller, connector, group or topic; cluster for the whole cluster, which has no name
	Name string
}

// WholeCluster returns the subject of a finding without resources.
func WholeCluster() Resource { return Resource{Kind: "cluster"} }

// MarshalText implements encoding.TextMarshaler.
func (r Resource) MarshalText() ([]byte, error) {
	if r.Name == "" && r.Kind != "group" { // a group ID can be empty
		return []byte(r.Kind), nil
	}
	return []byte(r.Kind + " " + r.Name), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (r *Resource) UnmarshalText(text []byte) error {
	r.Kind, r.Name, _ = strings.Cut(string(text), " ")
	return nil
}

// MaxResources limits each kind in Finding.Resources.
const MaxResources = 100

// Resources returns what a finding affects. Those of the first kind are its subjects, which have the problem; the others only suffer
// from it. There is at least one subject.
func (f Finding) Resources() (all, subjects []Resource) {
	kinds := [][]Resource{
		resourcesOf("broker", f.Brokers), resourcesOf("controller", f.Controllers), resourcesOf("connector", f.Connectors),
		resourcesOf("group", f.Groups), resourcesOf("topic", f.Topics),
	}
	for _, kind := range kinds {
		if len(kind) > 0 {
			return slices.Concat(kinds...), kind
		}
	}
	return nil, []Resource{WholeCluster()}
}

func resourcesOf[T any](kind string, names []T) (all []Resource) {
	const maxBytes = 300 // of the kind, a space and the name; a group ID can have 32 KiB
	for _, name := range names[:min(len(names), MaxResources)] {
		all = append(all, Resource{kind, wording.Clip(fmt.Sprint(name), maxBytes-len(kind)-1)})
	}
	return all
}
