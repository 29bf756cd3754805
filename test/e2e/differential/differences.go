package differential

import (
	"bytes"
	_ "embed"
	"fmt"
	"regexp"
	"slices"

	"go.yaml.in/yaml/v3"
)

//go:embed differences.yaml
var differencesFile []byte

// Difference is an intended difference between brolga and Kafka. The texts are Markdown, with links relative to docs.
type Difference struct {
	Name    string `yaml:"name"`
	Section string `yaml:"section"`
	Brolga  string `yaml:"brolga"`
	Kafka   string `yaml:"kafka"`
	Reason  string `yaml:"reason"`
	// Patterns recognize the difference. It has none if the generated requests cannot show it.
	Patterns []Pattern `yaml:"patterns"`
}

// Pattern selects mismatches. An omitted expression matches everything.
type Pattern struct {
	// Field, Kafka, Brolga and Error must match the whole of the corresponding value of the Mismatch.
	Field  whole `yaml:"field"`
	Kafka  whole `yaml:"kafka"`
	Brolga whole `yaml:"brolga"`
	Error  whole `yaml:"error"`
	// Request, Response and History must match a part of it.
	Request  *regexp.Regexp `yaml:"request"`
	Response *regexp.Regexp `yaml:"response"`
	History  *regexp.Regexp `yaml:"history"`
	Extent   Extent         `yaml:"extent"`
}

// Extent says what else a mismatch can affect, and is therefore not compared.
type Extent string

// The extents.
const (
	FieldOnly      Extent = ""
	WholeResponse  Extent = "response"
	RestOfSequence Extent = "sequence" // the brokers' states differ afterwards
)

// whole is a regular expression that is anchored at both ends.
type whole struct{ expression *regexp.Regexp }

// UnmarshalText implements encoding.TextUnmarshaler.
func (w *whole) UnmarshalText(text []byte) (err error) {
	w.expression, err = regexp.Compile("^(?s:" + string(text) + ")$")
	return err
}

// Mismatch is a field that has different values in the two responses to a request.
type Mismatch struct {
	Field         string // for example Produce.Responses[a].PartitionResponses[0].ErrorCode
	Kafka, Brolga string
	Error         string // the error code that both brokers have returned for the element that contains the field, or NONE
	Response      string // Kafka's response
	Request       string // the request, as in the transcript
	History       string // the transcript of the earlier requests
}

func (p Pattern) matches(m Mismatch) bool {
	match := func(expression *regexp.Regexp, text string) bool {
		return expression == nil || expression.MatchString(text)
	}
	return match(p.Field.expression, m.Field) && match(p.Kafka.expression, m.Kafka) && match(p.Brolga.expression, m.Brolga) &&
		match(p.Error.expression, m.Error) && match(p.Request, m.Request) && match(p.Response, m.Response) && match(p.History, m.History)
}

// Explain returns the name of the first difference that a mismatch is an instance of, or "".
func Explain(intended []Difference, m Mismatch) (name string, extent Extent) {
	for _, d := range intended {
		for _, p := range d.Patterns {
			if p.matches(m) {
				return d.Name, p.Extent
			}
		}
	}
	return "", FieldOnly
}

// Intended returns the entries of differences.yaml. It fails if one is incomplete, or has an invalid pattern.
func Intended() ([]Difference, error) {
	var all []Difference
	decoder := yaml.NewDecoder(bytes.NewReader(differencesFile))
	decoder.KnownFields(true)
	if err := decoder.Decode(&all); err != nil {
		return nil, fmt.Errorf("differences.yaml: %w", err)
	}
	for _, d := range all {
		if slices.Contains([]string{d.Name, d.Section, d.Brolga, d.Kafka, d.Reason}, "") {
			return nil, fmt.Errorf("differences.yaml: %q needs a name, a section, both behaviors and a reason", d.Name)
		}
		for _, p := range d.Patterns {
			if p.Field.expression == nil || !slices.Contains([]Extent{FieldOnly, WholeResponse, RestOfSequence}, p.Extent) {
				return nil, fmt.Errorf("differences.yaml: a pattern of %q has no field or an unknown extent", d.Name)
			}
		}
	}
	return all, nil
}
