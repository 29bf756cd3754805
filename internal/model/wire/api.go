package wire

import "iter"

// API describes a Kafka API: its key, its name, and its versions in the pinned Kafka release. Package api decides which
// of them are served.
type API struct {
	Key  int16
	Name string // for example "Produce"
	// MinVersion and MaxVersion are the inclusive range of valid versions.
	MinVersion, MaxVersion int16
	// FlexibleFrom is the first version with compact lengths and tagged fields (KIP-482), or -1.
	FlexibleFrom int16
	// Listeners is the set of listener types that accept this API.
	Listeners Listeners
	// LatestVersionUnstable marks a MaxVersion that is under development.
	LatestVersionUnstable bool
}

// Listeners is a set of listener types.
type Listeners uint8

// The listener types.
const (
	BrokerListener Listeners = 1 << iota
	ControllerListener
)

// Has reports whether l contains all of other.
func (l Listeners) Has(other Listeners) bool {
	return l&other == other
}

// LookupAPI returns the API with the given key, which may be a private one.
func LookupAPI(key int16) (API, bool) {
	table := apis[:]
	if key >= PrivateAPIKeys {
		table = privateAPIs[:]
	}

	low, high := 0, len(table)
	for low < high {
		middle := (low + high) / 2
		switch {
		case table[middle].Key == key:
			return table[middle], true
		case table[middle].Key < key:
			low = middle + 1
		default:
			high = middle
		}
	}
	return API{}, false
}

// APIs returns all of Kafka's APIs, sorted by key.
func APIs() iter.Seq[API] {
	return func(yield func(API) bool) {
		for _, a := range apis {
			if !yield(a) {
				return
			}
		}
	}
}

// Valid reports whether the version exists.
func (a API) Valid(version int16) bool {
	return version >= a.MinVersion && version <= a.MaxVersion
}

// Flexible reports whether the version has compact lengths and tagged fields.
func (a API) Flexible(version int16) bool {
	return a.FlexibleFrom >= 0 && version >= a.FlexibleFrom
}

// RequestHeaderVersion returns the header version of a request: 1, or 2 for flexible versions.
func (a API) RequestHeaderVersion(version int16) int16 {
	if a.Flexible(version) {
		return 2
	}
	return 1
}

// ResponseHeaderVersion returns the header version of a response: 0, or 1 for flexible versions. It is always 0 for
// ApiVersions, because the client does not yet know which versions the server supports (KIP-511).
func (a API) ResponseHeaderVersion(version int16) int16 {
	if a.Flexible(version) && a.Key != APIKeyApiVersions {
		return 1
	}
	return 0
}
