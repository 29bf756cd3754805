package main

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestGeneratedPrivateCodeIsCurrent(t *testing.T) {
	dir := t.TempDir()
	if err := writePrivate("../private", dir); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"gen_private.go", "gen_private_test.go"} {
		want, errWant := os.ReadFile(filepath.Join(dir, name))
		got, errGot := os.ReadFile(filepath.Join("..", name))
		if err := errors.Join(errWant, errGot); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("%s is out of date; run go generate ./internal/model/wire", name)
		}
	}
}

func TestInvalidPrivateDefinitionsAreRejected(t *testing.T) {
	for want, field := range map[string]string{
		"unknown field": `{"name": "A", "type": "int8", "version": "0+"}`,
		"unknown type":  `{"name": "A", "type": "Other", "versions": "0+"}`,
		"packed": `{"name": "A", "type": "S", "versions": "0+", "packed": true, "fields": [
			{"name": "B", "type": "int8", "taggedVersions": "0+", "tag": 0}]}`,
	} {
		dir := t.TempDir()
		text := `{"type": "data", "name": "D", "validVersions": "0", "flexibleVersions": "0+", "fields": [` + field + `]}`
		if err := os.WriteFile(filepath.Join(dir, "D.json"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := loadPrivate(dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestTaggedFieldsCannotCollideWithKafkas(t *testing.T) {
	existing := func() []fieldDefinition {
		return []fieldDefinition{{Name: "Topics", Fields: []fieldDefinition{{Name: "Name"}}}}
	}
	inTopics := func(f fieldDefinition) []fieldDefinition {
		return []fieldDefinition{{Name: "Topics", Fields: []fieldDefinition{f}}}
	}
	merged, err := mergeFields(existing(), inTopics(fieldDefinition{Name: "Own", Tag: new(firstPrivateTag)}))
	if err != nil {
		t.Fatal(err)
	}
	if len(merged) != 1 || len(merged[0].Fields) != 2 {
		t.Errorf("got %+v, want one field with 2 nested fields", merged)
	}
	for _, f := range []fieldDefinition{{Name: "Untagged"}, {Name: "LowTag", Tag: new(2)}, {Name: "Name", Tag: new(firstPrivateTag)}} {
		if _, err := mergeFields(existing(), inTopics(f)); err == nil {
			t.Errorf("%s was accepted", f.Name)
		}
	}
}
