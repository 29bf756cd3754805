package main

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// definition is a message definition, parsed from one JSON file.
type definition struct {
	APIKey                *int16            `json:"apiKey"`
	Type                  string            `json:"type"`
	Name                  string            `json:"name"`
	Listeners             []string          `json:"listeners"`
	ValidVersions         versions          `json:"validVersions"`
	FlexibleVersions      versions          `json:"flexibleVersions"`
	LatestVersionUnstable bool              `json:"latestVersionUnstable"`
	Fields                []fieldDefinition `json:"fields"`
	CommonStructs         []fieldDefinition `json:"commonStructs"`
	About                 string            `json:"about"`

	family family
	// siblings are the other definitions that a field may name as its type.
	siblings map[string]definition
}

// fieldDefinition is a field or a struct that several fields share.
type fieldDefinition struct {
	Name             string            `json:"name"`
	Type             string            `json:"type"`
	Versions         *versions         `json:"versions"`
	NullableVersions versions          `json:"nullableVersions"`
	TaggedVersions   versions          `json:"taggedVersions"`
	FlexibleVersions *versions         `json:"flexibleVersions"`
	Tag              *int              `json:"tag"`
	Default          defaultValue      `json:"default"`
	Fields           []fieldDefinition `json:"fields"`
	About            string            `json:"about"`
	EntityType       string            `json:"entityType"`
	extensions
}

// extensions are the attributes of a field that Kafka's format lacks; see private/README.md.
type extensions struct {
	Packed     bool `json:"packed"`
	Copy       bool `json:"copy"`
	PrintBytes bool `json:"printBytes"`
}

// defaultValue is the text of a default, which may be a JSON string, number or boolean. As in Kafka, a JSON null means
// no default; a null default is written as the string "null".
type defaultValue string

func (d *defaultValue) UnmarshalJSON(text []byte) error {
	var v any
	if err := json.Unmarshal(text, &v); err != nil {
		return err
	}

	switch v := v.(type) {
	case nil:
		*d = ""
	case string:
		*d = defaultValue(v)
	default:
		*d = defaultValue(text)
	}
	return nil
}

// maxVersion is the end of a range like "3+".
const maxVersion = 1<<15 - 1

// versions is an inclusive range of versions. The lower bound is stored plus one, so that the zero value is empty.
type versions struct {
	lowPlusOne, high int
}

func versionRange(low, high int) versions {
	if low > high {
		return versions{}
	}
	return versions{lowPlusOne: low + 1, high: high}
}

func (v versions) low() int    { return v.lowPlusOne - 1 }
func (v versions) empty() bool { return v.lowPlusOne == 0 }

// UnmarshalJSON parses "none", "3", "3+" and "3-5".
func (v *versions) UnmarshalJSON(text []byte) error {
	var s string
	if err := json.Unmarshal(text, &s); err != nil {
		return err
	}
	if s == "none" || s == "" {
		*v = versions{}
		return nil
	}

	lowText, highText, isRange := strings.Cut(s, "-")
	switch {
	case strings.HasSuffix(s, "+"):
		lowText, highText = strings.TrimSuffix(s, "+"), strconv.Itoa(maxVersion)
	case !isRange:
		highText = lowText
	}

	low, errLow := strconv.Atoi(lowText)
	high, errHigh := strconv.Atoi(highText)
	if errLow != nil || errHigh != nil || low < 0 || low > high {
		return fmt.Errorf("invalid version range %q", s)
	}
	*v = versionRange(low, high)
	return nil
}

// intersect returns the intersection of two ranges.
func (v versions) intersect(o versions) versions {
	if v.empty() || o.empty() {
		return versions{}
	}
	return versionRange(max(v.low(), o.low()), min(v.high, o.high))
}

// before returns the versions of v that are lower than all of o.
func (v versions) before(o versions) versions {
	if v.empty() || o.empty() {
		return v
	}
	return versionRange(v.low(), min(v.high, o.low()-1))
}

// has reports whether one version is in the range.
func (v versions) has(version int) bool {
	return !v.empty() && v.low() <= version && version <= v.high
}

// String formats the range as in the message definitions.
func (v versions) String() string {
	switch {
	case v.empty():
		return "none"
	case v.high == maxVersion:
		return strconv.Itoa(v.low()) + "+"
	case v.low() == v.high:
		return strconv.Itoa(v.low())
	}
	return fmt.Sprintf("%d-%d", v.low(), v.high)
}

// condition returns a Go expression that tests whether the variable version is in v, assuming that it is in valid. The
// result is "true", "false" or a comparison.
func (v versions) condition(valid versions) string {
	possible := v.intersect(valid)
	low := fmt.Sprintf("version >= %d", possible.low())
	high := fmt.Sprintf("version <= %d", possible.high)
	switch {
	case possible.empty():
		return "false"
	case possible == valid:
		return "true"
	case possible.low() == possible.high:
		return fmt.Sprintf("version == %d", possible.low())
	case possible.high == valid.high:
		return low
	case possible.low() == valid.low():
		return high
	}
	return low + " && " + high
}
