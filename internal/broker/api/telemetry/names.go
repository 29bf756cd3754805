package telemetry

import (
	"slices"
	"strconv"
	"strings"

	otlpcommon "go.opentelemetry.io/proto/otlp/common/v1"

	"github.com/brolga-io/brolga/internal/model/metrics"
)

// Limits of a data point. A point that exceeds one is dropped.
const (
	maxNameBytes       = 200
	maxLabels          = 16 // including the attributes of its resource
	maxLabelNameBytes  = 64
	maxLabelValueBytes = 256
)

const counterSuffix = "_total"

// seriesName returns the Prometheus name of a metric, which always has one of the prefixes reserved for clients.
func seriesName(metric, suffix string) string {
	name := sanitize(metric)
	if !strings.HasPrefix(name, metrics.StandardClientPrefix) {
		name = metrics.CustomClientPrefix + name
	}
	return strings.TrimSuffix(name, suffix) + suffix
}

// sanitize replaces the characters that are not valid in a Prometheus name with underscores.
func sanitize(name string) string {
	return strings.Map(func(r rune) rune {
		if (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || (r >= '0' && r <= '9') {
			return r
		}
		return '_'
	}, name)
}

// labelName returns the Prometheus name of an attribute, which must not be empty. As Prometheus does, it adds exported_ to names that
// are taken.
func labelName(attribute string) string {
	name := sanitize(attribute)
	switch name {
	case labelClientID, labelInstanceID, labelSoftwareName, labelSoftwareVersion, labelAddress, labelPrincipal,
		"instance", "job", "le", "quantile":
		return "exported_" + name
	}
	// A label name cannot begin with a digit, and Prometheus reserves those that begin with two underscores.
	if name[0] == '_' || name[0] <= '9' {
		return "exported_" + name
	}
	return name
}

// convertLabels returns the sorted labels of a data point, or false if they exceed a limit. If a name occurs twice, the
// point's first attribute wins. Attributes with empty or structured values are omitted.
func convertLabels(own, resource []*otlpcommon.KeyValue) ([]metrics.Label, bool) {
	if len(own)+len(resource) > maxLabels {
		return nil, false
	}

	labels := make([]metrics.Label, 0, len(own)+len(resource))
	for _, attribute := range slices.Concat(own, resource) {
		key, value := attribute.GetKey(), labelValue(attribute.GetValue())
		switch {
		case len(key) > maxLabelNameBytes || len(value) > maxLabelValueBytes:
			return nil, false
		case key != "" && value != "":
			labels = append(labels, metrics.Label{Name: labelName(key), Value: value})
		}
	}

	slices.SortStableFunc(labels, func(a, b metrics.Label) int { return strings.Compare(a.Name, b.Name) })
	return slices.CompactFunc(labels, func(a, b metrics.Label) bool { return a.Name == b.Name }), true
}

// labelValue formats a scalar value. Strings are valid UTF-8, because the Protobuf decoder rejects others.
func labelValue(value *otlpcommon.AnyValue) string {
	switch v := value.GetValue().(type) {
	case *otlpcommon.AnyValue_StringValue:
		return v.StringValue
	case *otlpcommon.AnyValue_IntValue:
		return strconv.FormatInt(v.IntValue, 10)
	case *otlpcommon.AnyValue_DoubleValue:
		return strconv.FormatFloat(v.DoubleValue, 'g', -1, 64)
	case *otlpcommon.AnyValue_BoolValue:
		return strconv.FormatBool(v.BoolValue)
	}
	return ""
}

// seriesKey returns a string that is unique for a name and its sorted labels. The separator cannot occur in UTF-8.
func seriesKey(name string, labels []metrics.Label) string {
	parts := make([]string, 0, 1+2*len(labels))
	parts = append(parts, name)
	for _, l := range labels {
		parts = append(parts, l.Name, l.Value)
	}
	return strings.Join(parts, "\xff")
}
