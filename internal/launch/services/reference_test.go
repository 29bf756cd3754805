package services_test

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/launch/host"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/config"
)

const (
	// referencePath is the document generated from the declarations in this package.
	referencePath = "../../../docs/reference/services.md"
	// referenceTextPath holds the document's prose. A line such as {{console}} stands for a table.
	referenceTextPath = "testdata/reference.txt"
)

var updateReference = flag.Bool("update", false, "regenerate the reference of the services' settings")

// TestReference verifies that the generated reference of the services' settings is up to date.
func TestReference(t *testing.T) {
	text, err := os.ReadFile(referenceTextPath)
	if err != nil {
		t.Fatal(err)
	}

	want := string(text)
	for name, table := range referenceTables() {
		placeholder := "{{" + name + "}}\n"
		if !strings.Contains(want, placeholder) {
			t.Errorf("%s has no place for the table %s", referenceTextPath, name)
		}
		want = strings.Replace(want, placeholder, table, 1)
	}

	if *updateReference {
		if err := os.WriteFile(referencePath, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(referencePath)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Error("docs/reference/services.md is out of date: run make test PKG=internal/launch/services RUN=TestReference ARGS=-update")
	}
}

// referenceTables returns the tables of the reference by the names of their placeholders.
func referenceTables() map[string]string {
	const header = "| Setting | Aliases and flags | Default | Valid values | Description |\n|---|---|---|---|---|\n"
	common := settingRows(&host.Service{Defs: func() []config.Def { return nil }})
	own := func(service *host.Service) string {
		rows := slices.DeleteFunc(settingRows(service), func(row string) bool { return slices.Contains(common, row) })
		return header + strings.Join(rows, "")
	}

	return map[string]string{
		"common":          header + strings.Join(common, ""),
		"console":         own(services.Console()),
		"console flags":   repeatableFlagTable(services.Console()),
		"schema registry": own(services.Registry()),
		"HTTP proxy":      own(services.Proxy()),
		"table writer":    own(services.TableWriter()),
	}
}

// settingRows returns one row for each setting or family of settings, sorted by name.
func settingRows(service *host.Service) (rows []string) {
	family := regexp.MustCompile(`^(.*?\b(ssl|sasl)\.).*`)
	var seen []string
	for _, def := range service.AllDefs() {
		var names []string
		for _, name := range append([]string{def.Name}, def.Synonyms...) {
			if def.Type == config.Unknown {
				name = family.ReplaceAllString(name, "${1}*")
			}
			if name != "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		if slices.ContainsFunc(names, func(name string) bool { return slices.Contains(seen, name) }) {
			continue
		}
		seen = append(seen, names...)

		aliases := slices.Concat(inBackQuotes(names[1:]...), flagsOfSetting(service, names))
		rows = append(rows, fmt.Sprintf("| `%s` | %s | %s | %s | %s |\n", names[0], strings.Join(aliases, ", "),
			strings.Join(inBackQuotes(def.Default), ""), validValuesOf(service, def), escapeMarkdown(def.Doc)))
	}
	slices.Sort(rows)
	return rows
}

// flagsOfSetting returns the flags that set one of the names. For a family, each is followed by the member that it sets.
func flagsOfSetting(service *host.Service, names []string) (found []string) {
	common := []host.Flag{
		{Name: "bootstrap-server", Key: host.ServersKey},
		{Name: "listener", Key: host.ListenersKey},
		{Name: "metrics-listener", Key: host.MetricsKey},
	}
	prefix, isFamily := strings.CutSuffix(names[0], "*")
	for _, option := range slices.Concat(common, service.Flags) {
		if slices.Contains(names, option.Key) {
			found = append(found, "`--"+option.Name+"`")
		} else if isFamily && strings.HasPrefix(option.Key, prefix) {
			found = append(found, "`--"+option.Name+"` for `"+option.Key+"`")
		}
	}
	return found
}

func validValuesOf(service *host.Service, def config.Def) string {
	switch {
	case def.Name == host.ListenersKey && service.HasBasePath:
		return "One address, which may end with a base path"
	case def.Name == host.ListenersKey && service.RunsWithoutListener:
		return "List, or `none`"
	}

	switch rule := def.Rule; rule.Kind {
	case config.AtLeast:
		return fmt.Sprintf("At least %.0f", rule.Min)
	case config.Between:
		return fmt.Sprintf("From %.0f to %.0f", rule.Min, rule.Max)
	case config.OneOf, config.OneOfFold, config.ListOf, config.NonEmptyListOf:
		return strings.Join(inBackQuotes(rule.Values...), ", ")
	}

	switch def.Type {
	case config.Unknown:
		return "As in Kafka"
	case config.Boolean:
		return "`true`, `false`"
	case config.Int, config.Short, config.Long, config.Double:
		return "Number"
	case config.List:
		return "List"
	}
	return "Text"
}

// repeatableFlagTable lists the flags that are not aliases of a setting.
func repeatableFlagTable(service *host.Service) string {
	var b strings.Builder
	b.WriteString("| Flag | Description |\n|---|---|\n")
	for _, option := range service.Flags {
		if option.Key == host.Repeatable {
			usage := strings.TrimSuffix(strings.ReplaceAll(option.Usage, "`", ""), "; may be repeated")
			fmt.Fprintf(&b, "| `--%s` | %s%s. |\n", option.Name, strings.ToUpper(usage[:1]), escapeMarkdown(usage[1:]))
		}
	}
	return b.String()
}

// inBackQuotes formats the texts that are not empty as code.
func inBackQuotes(texts ...string) (quoted []string) {
	for _, text := range texts {
		if text != "" {
			quoted = append(quoted, "`"+text+"`")
		}
	}
	return quoted
}

func escapeMarkdown(text string) string {
	return strings.NewReplacer("|", `\|`, "*", `\*`).Replace(text)
}
