package adminclient

import (
	"regexp"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/java"
)

// TopicFilter matches topic names against a list of patterns as in Kafka's tools. A comma
// separates alternatives, spaces and surrounding quotes are removed, and a pattern must match
// the whole name.
type TopicFilter struct{ pattern *regexp.Regexp }

// NewTopicFilter compiles a list of patterns. It returns a RuntimeException if one is not a valid
// regular expression.
func NewTopicFilter(raw string) (TopicFilter, error) {
	text := strings.ReplaceAll(strings.ReplaceAll(strings.TrimSpace(raw), ",", "|"), " ", "")
	text = strings.TrimRight(strings.TrimLeft(text, `"'`), `"'`)

	re, err := regexp.Compile("^(?:" + text + ")$")
	if err != nil {
		return TopicFilter{}, &java.Exception{Class: "java.lang.RuntimeException", Text: text + " is an invalid regex."}
	}
	return TopicFilter{re}, nil
}

// Matches reports whether one of the patterns matches the whole topic name.
func (f TopicFilter) Matches(topic string) bool { return f.pattern.MatchString(topic) }
