package main

import (
	"archive/zip"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// A family is a set of records that share one space of type IDs.
type family string

const (
	noFamily          family = ""
	familyMetadata    family = "metadata"
	familyRemoteLog   family = "remoteLog"
	familyGroup       family = "group"
	familyTransaction family = "transaction"
	familyShare       family = "share"
	familyPrivate     family = "private" // brolga's own messages and records
)

// sources lists the jars that contain definitions, and the family of the records in each.
var sources = []struct {
	artifact string
	family   family
}{
	{"kafka-clients", noFamily},
	{"kafka-metadata", familyMetadata},
	{"kafka-group-coordinator", familyGroup},
	{"kafka-transaction-coordinator", familyTransaction},
	{"kafka-share-coordinator", familyShare},
	{"kafka-storage", familyRemoteLog},
	{"kafka-raft", noFamily},
}

// loadSources reads all definitions from the jars in dir.
func loadSources(dir string) ([]definition, error) {
	var all []definition
	for _, source := range sources {
		// Require the version to start with a digit, so that kafka-clients-4.4.0.jar matches but
		// kafka-clients-something-4.4.0.jar does not.
		jars, err := filepath.Glob(filepath.Join(dir, source.artifact+"-[0-9]*.jar"))
		if err != nil {
			return nil, err
		}
		if len(jars) != 1 {
			return nil, fmt.Errorf("found %d jars for %s in %s, expected one", len(jars), source.artifact, dir)
		}

		found, err := loadJar(jars[0])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", jars[0], err)
		}
		for i := range found {
			found[i].family = source.family
		}
		all = append(all, found...)
	}
	return all, nil
}

// loadJar reads the definitions of one jar.
func loadJar(name string) ([]definition, error) {
	jar, err := zip.OpenReader(name)
	if err != nil {
		return nil, err
	}
	defer jar.Close()

	var found []definition
	for _, file := range jar.File {
		dir := path.Dir(file.Name) + "/"
		inDefinitionsDir := strings.Contains(dir, "message/") || strings.Contains(dir, "metadata/")
		if path.Ext(file.Name) != ".json" || !inDefinitionsDir {
			continue
		}

		d, err := loadDefinition(file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file.Name, err)
		}
		found = append(found, d)
	}

	if len(found) == 0 {
		return nil, fmt.Errorf("no message definitions found")
	}
	return found, nil
}

// commentLine matches the comments in a definition, which are not valid JSON.
var commentLine = regexp.MustCompile(`(?m)^\s*//.*$`)

func loadDefinition(file *zip.File) (definition, error) {
	var def definition
	r, err := file.Open()
	if err != nil {
		return def, err
	}
	defer r.Close()

	text, err := io.ReadAll(r)
	if err != nil {
		return def, err
	}
	if err := json.Unmarshal(commentLine.ReplaceAll(text, nil), &def); err != nil {
		return def, err
	}
	return def, nil
}
