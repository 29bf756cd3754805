package manage

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/config"
)

// findConfigDoc returns the built-in documentation of a Kafka config, without querying a broker.
func findConfigDoc(kind kmsg.ConfigResourceType, name string) ConfigDoc {
	var d config.Def
	var ok bool
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
		d, ok = config.Topic(name)
	case kmsg.ConfigResourceTypeBroker:
		d, ok = config.Broker(name)
	case kmsg.ConfigResourceTypeGroupConfig:
		d, ok = config.Group(name)
	}
	if !ok {
		return ConfigDoc{Name: name, Subject: configSubject(name), Unit: unit(name)}
	}
	return NewConfigDoc(d)
}

func NewConfigDoc(d config.Def) ConfigDoc {
	doc := ConfigDoc{Name: d.Name, Subject: configSubject(d.Name), Type: strings.ToLower(d.Type.String()), Doc: d.Doc, Unit: unit(d.Name),
		Rule: ruleText(d.Rule), Sensitive: d.Sensitive()}
	if d.HasDefault() && !d.Null && !doc.Sensitive {
		value := d.Default
		doc.Default = &value
	}
	switch {
	case d.Rule.Kind == config.OneOf || d.Rule.Kind == config.OneOfFold:
		doc.Values = d.Rule.Values
	case d.Type == config.Boolean:
		doc.Values = []string{"true", "false"}
	}
	return doc
}

// unit derives the unit of a config from the last word of its name.
func unit(name string) string {
	last := name[strings.LastIndexByte(name, '.')+1:]
	switch last {
	case "ms", "bytes", "seconds", "minutes", "hours", "messages", "percentage":
		return last
	}
	return ""
}

// ruleText describes the values that a validation rule accepts.
func ruleText(r config.Rule) string {
	number := func(f float64) string { return strconv.FormatFloat(f, 'f', -1, 64) }
	unbounded := r.Max >= math.MaxInt32
	switch r.Kind {
	case config.OneOf, config.OneOfFold:
		return "one of " + strings.Join(r.Values, ", ")
	case config.ListOf, config.NonEmptyListOf:
		return "a list of " + strings.Join(r.Values, ", ")
	case config.NonEmpty, config.NonEmptyList:
		return "non-empty"
	case config.GzipLevel:
		return "1 to 9, or -1"
	case config.ThrottledReplicas:
		return "partition:broker pairs, or *"
	case config.AtLeast:
		return "at least " + number(r.Min)
	case config.Between:
		if unbounded {
			return "at least " + number(r.Min)
		}
		return fmt.Sprintf("between %s and %s", number(r.Min), number(r.Max))
	}
	return ""
}
