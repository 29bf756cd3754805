// Command gen generates the gen_*.go files of package wire from the message definitions in Kafka's jars. It is run by
// scripts/generate.sh, which fetches the jars of the release named in KAFKA_VERSION. Without -jars, it generates only the
// code for brolga's own definitions (private.go).
//
// Usage:
//
//	gen [-jars <dir> -errors <file> -kafka <version>] -out <dir>
//
// A definition is a JSON tree of fields, each with a type and the version ranges in which it is present, nullable and
// tagged. loadSources reads the definitions (source.go, definition.go), resolve converts each to Go structs (model.go,
// names.go), and the emit_*.go files write the code. Conditions that depend only on the range of valid versions are
// evaluated here, so the generated code checks the version only where it matters.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

func main() {
	jars := flag.String("jars", "", "directory that contains Kafka's jars")
	errorsFile := flag.String("errors", "", "tab-separated file of error codes: code, name, retriable, message")
	kafka := flag.String("kafka", "", "Kafka version of the jars")
	out := flag.String("out", "", "output directory (package wire)")
	flag.Parse()

	if err := run(*jars, *errorsFile, *kafka, *out); err != nil {
		fmt.Fprintln(os.Stderr, "gen:", err)
		os.Exit(1)
	}
}

// run generates the code for brolga's own definitions and, unless jars is empty, for Kafka's.
func run(jars, errorsFile, kafka, out string) error {
	if err := writePrivate(filepath.Join(out, "private"), out); err != nil {
		return err
	}
	if jars == "" {
		return nil
	}

	definitions, err := loadSources(jars)
	if err != nil {
		return err
	}
	if err := addTaggedFields(definitions, filepath.Join(out, "private", "tagged")); err != nil {
		return err
	}

	codes, err := loadErrorCodes(errorsFile)
	if err != nil {
		return err
	}

	messages, err := resolveAll(definitions)
	if err != nil {
		return err
	}
	return writeAll(out, kafka, messages, codes)
}

// resolveAll returns the messages of the definitions, sorted by name.
func resolveAll(definitions []definition) ([]*message, error) {
	var messages []*message
	for _, d := range definitions {
		m, err := resolve(d)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", d.Name, err)
		}
		if m != nil {
			messages = append(messages, m)
		}
	}

	slices.SortFunc(messages, func(a, b *message) int { return strings.Compare(a.Name, b.Name) })
	return messages, checkNames(messages)
}
