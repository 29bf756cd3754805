package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
)

// loadPrivate reads and resolves the definitions of brolga's own messages. private/README.md describes how they extend Kafka's format.
func loadPrivate(dir string) ([]*message, error) {
	definitions, err := readDefinitions(dir)
	if err != nil {
		return nil, err
	}
	return resolveAll(definitions)
}

// readDefinitions reads the JSON files in dir.
func readDefinitions(dir string) ([]definition, error) {
	names, err := filepath.Glob(filepath.Join(dir, "*.json"))
	if err != nil || len(names) == 0 {
		return nil, fmt.Errorf("no message definitions found in %s", dir)
	}

	var definitions []definition
	siblings := map[string]definition{} // shared by all definitions, so that each also sees those that are read later
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}

		def := definition{family: familyPrivate, siblings: siblings}
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.DisallowUnknownFields() // a misspelled attribute would change the encoding
		if err := decoder.Decode(&def); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}

		siblings[def.Name] = def
		definitions = append(definitions, def)
	}
	return definitions, nil
}

// writePrivate generates the code for the definitions in the directory from.
func writePrivate(from, to string) error {
	messages, err := loadPrivate(from)
	if err != nil {
		return err
	}

	code, tests := &writer{}, &writer{}
	emitAPIs(code, "privateAPIs", byKey(messages, "request", familyPrivate))
	emitConstructor(code, "newPrivateRecord", "Record", byKey(messages, "metadata", familyPrivate))
	for _, m := range messages {
		emitMessage(code, m)
	}
	emitMessageInfos(tests, "allPrivateMessages", messages)

	out := &output{dir: to, source: "in the directory private", written: map[string]bool{}}
	if err := out.write("gen_private.go", code); err != nil {
		return err
	}
	return out.write("gen_private_test.go", tests)
}
