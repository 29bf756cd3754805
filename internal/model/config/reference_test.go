package config_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/brolga-io/brolga/internal/model/config"
)

// referencePath is the document generated from the tables in this package.
const referencePath = "../../../docs/reference/configuration.md"

var update = flag.Bool("update", false, "regenerate the configuration reference")

// TestReference verifies that the generated configuration reference is up to date.
func TestReference(t *testing.T) {
	want := reference()
	if *update {
		if err := os.WriteFile(referencePath, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(referencePath)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Error("docs/reference/configuration.md is out of date: run make test PKG=internal/model/config RUN=TestReference ARGS=-update")
	}
}

const referenceHead = `# Configuration reference

<!-- Generated from internal/model/config by: make test PKG=internal/model/config RUN=TestReference ARGS=-update -->

The keys are Apache Kafka's, unless they are marked as specific to brolga. The defaults are brolga's. Some differ from Kafka's, such as
that of ` + "`broker.session.timeout.ms`" + `. Their descriptions say so, because DescribeConfigs usually reports Kafka's.
[Configuration](../operate/configuration.md) explains how to set them.

The **Update** column shows how to change a key: *restart* requires a restart, *broker* can be set per broker,
*listener* can be set per broker with the prefix ` + "`listener.name.<listener>.`" + ` of a listener with TLS,
and *cluster* can be set per broker or cluster-wide. Apply dynamic updates with ` + "`kafka-configs`" + `.

[Brokers and controllers](#brokers-and-controllers) ·
[Topics](#topics) ·
[Accepted without effect](#accepted-without-effect)
`

func reference() string {
	var b strings.Builder
	b.WriteString(referenceHead)
	b.WriteString("\n## Brokers and controllers\n\n| Key | Default | Update | Description |\n|---|---|---|---|\n")
	var idle []string
	for _, d := range config.BrokerDefs() {
		if _, ok := config.NoEffect(d.Name); ok {
			idle = append(idle, d.Name)
		} else if !d.Internal {
			fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", d.Name, defaultOf(d), change(d), explain(d))
		}
	}
	b.WriteString("\n## Topics\n\nA topic that does not set a key inherits the value of the corresponding broker key.\n\n")
	b.WriteString("| Key | Default | Broker key | Description |\n|---|---|---|---|\n")
	for _, d := range config.TopicDefs() {
		without := slices.ContainsFunc(d.Synonyms, func(name string) bool { _, ok := config.NoEffect(name); return ok })
		if d.Internal || without {
			continue
		}
		synonym := ""
		if len(d.Synonyms) > 0 {
			synonym = "`" + d.Synonyms[0] + "`"
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", d.Name, defaultOf(d), synonym, explain(d))
	}
	b.WriteString("\n## Accepted without effect\n\nThese keys are accepted in `server.properties` but have no effect. " +
		"The broker logs any that are set.\n")
	byReason := config.WithoutEffect(idle)
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		fmt.Fprintf(&b, "\n**%s%s:** `%s`\n", strings.ToUpper(reason[:1]), reason[1:], strings.Join(byReason[reason], "`, `"))
	}
	return b.String()
}

func defaultOf(d config.Def) string {
	switch own := config.OwnDefault(d.Name); {
	case strings.ContainsFunc(own, unicode.IsLetter):
		return own
	case own != "":
		return "`" + own + "`"
	case d.Required:
		return "required"
	case d.Null:
		return "none"
	case d.Default == "":
		return "empty"
	}
	return "`" + d.Default + "`"
}

func change(d config.Def) string {
	// Kafka's update mode says nothing about the keys that brolga rejects.
	err := config.ValidateBroker(map[string]string{d.Name: d.Default}, true)
	switch {
	case config.IsListenerStoreKey("listener.name.a." + d.Name):
		return "listener"
	case err != nil && (d.Type == config.Class || strings.Contains(err.Error(), "restart the broker")):
		return "restart"
	}

	switch d.Update {
	case config.PerBroker:
		return "broker"
	case config.ClusterWide:
		return "cluster"
	}
	return "restart"
}

// explain returns the meaning and the valid values of a key.
func explain(d config.Def) string {
	text := d.Doc
	switch r := d.Rule; r.Kind {
	case config.AtLeast:
		text += fmt.Sprintf(" At least %.0f.", r.Min)
	case config.Between:
		text += fmt.Sprintf(" From %.0f to %.0f.", r.Min, r.Max)
	case config.OneOf, config.OneOfFold, config.ListOf, config.NonEmptyListOf:
		text += " Values: `" + strings.Join(r.Values, "`, `") + "`."
	}
	if d.Own {
		text += " *Specific to brolga.*"
	}
	return strings.ReplaceAll(text, "|", `\|`)
}
