package apply

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

// exporter collects the resources of a cluster in a document.
type exporter struct {
	document
	target   Target
	warnings []string
}

func (e *exporter) warnf(format string, args ...any) {
	e.warnings = append(e.warnings, fmt.Sprintf(format, args...))
}

// Export returns a YAML file with the given kinds of resources, in a stable order. The warnings name what a file cannot
// describe. It fails if a kind cannot be read, except that brokers hide the topics and subjects that the client may not describe.
func Export(ctx context.Context, target Target, kinds []Kind) (text []byte, warnings []string, err error) {
	e := &exporter{target: target}
	exporters := map[Kind]func(context.Context) error{
		Configs: e.exportConfigs, Topics: e.exportTopics, Users: e.exportUsers, Roles: e.exportRoles, ACLs: e.exportACLs,
		Quotas: e.exportQuotas, Schemas: e.exportSchemas, Groups: e.exportGroups,
	}

	for _, kind := range Kinds() {
		if !slices.Contains(kinds, kind) {
			continue
		}
		if err := exporters[kind](schemaclient.RequireCurrent(ctx)); err != nil {
			return nil, nil, fmt.Errorf("failed to export the %s: %w", kind, err)
		}
	}

	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	err = errors.Join(encoder.Encode(e.document), encoder.Close())
	return out.Bytes(), e.warnings, err
}

// exportSchemas exports the latest version of each subject, and the versions that those reference.
func (e *exporter) exportSchemas(ctx context.Context) error {
	if e.target.Registry == nil {
		return errNoRegistry
	}

	subjects, err := e.target.Registry.Subjects(ctx)
	if err != nil {
		return err
	}
	slices.Sort(subjects)

	versions := schemaVersions{}
	for _, subject := range subjects {
		latest, err := versions.fetch(ctx, e.target.Registry, subject, schemaclient.Latest)
		if err != nil {
			return err
		}
		latest.Compatibility, err = e.target.ownLevel(ctx, subject)
		if err != nil {
			return err
		}
	}
	if err := e.warnAboutSettings(ctx, subjects); err != nil {
		return err
	}

	// A file lists the versions of a subject oldest first, and each schema after those that it references.
	added := map[*schemaEntry]bool{}
	var add func(*schemaEntry)
	add = func(entry *schemaEntry) {
		if added[entry] {
			return
		}
		added[entry] = true
		for _, older := range versions.of(entry.Subject) {
			if older == entry {
				break
			}
			add(older)
		}
		for _, ref := range entry.References {
			add(ref.entry)
		}
		e.Schemas = append(e.Schemas, entry)
	}

	for _, subject := range subjects {
		for _, entry := range versions.of(subject) {
			add(entry)
		}
	}
	return nil
}

// warnAboutSettings names the settings of the registry, its contexts and its subjects that the file omits.
func (e *exporter) warnAboutSettings(ctx context.Context, subjects []string) error {
	scopes := map[string]string{"": "the registry"}
	for _, subject := range subjects {
		scopes[subject] = "subject " + subject
		if prefix, _ := schemaclient.SplitContext(subject); prefix != "" {
			scopes[prefix] = "context " + prefix
		}
	}

	for _, scope := range sortedKeys(scopes) {
		settings := map[string]any{}
		for _, name := range []string{"config", "mode"} {
			// Other errors mean that the scope has no settings of its own, or that the registry does not have this kind.
			err := e.target.Registry.Do(ctx, http.MethodGet, schemaclient.SettingPath(name, scope), nil, &settings)
			if schemaclient.IsOutage(err) {
				return err
			}
		}

		// The level of a subject is exported with its schema, and BACKWARD is the registry's default.
		_, isSubject := slices.BinarySearch(subjects, scope)
		if isSubject || (scope == "" && settings["compatibilityLevel"] == "BACKWARD") {
			delete(settings, "compatibilityLevel")
		}

		var omitted []string
		for _, key := range sortedKeys(settings) {
			if value := settings[key]; value != nil && value != "READWRITE" {
				omitted = append(omitted, fmt.Sprint(key, "=", value))
			}
		}
		if len(omitted) > 0 {
			e.warnf("A file cannot describe these settings of %s: %s.", scopes[scope], strings.Join(omitted, ", "))
		}
	}
	return nil
}

// schemaVersions holds entries by subject and version.
type schemaVersions map[string]map[int]*schemaEntry

// of returns the entries of a subject, oldest first.
func (v schemaVersions) of(subject string) []*schemaEntry {
	var all []*schemaEntry
	for _, version := range slices.Sorted(maps.Keys(v[subject])) {
		all = append(all, v[subject][version])
	}
	return all
}

// fetch adds a version and everything that it references.
func (v schemaVersions) fetch(ctx context.Context, registry *schemaclient.Client, subject string, version int) (*schemaEntry, error) {
	registered, err := registry.Version(ctx, subject, version)
	if err != nil {
		return nil, fmt.Errorf("failed to fetch subject %s: %w", subject, err)
	}
	if entry := v[subject][registered.Version]; entry != nil {
		return entry, nil
	}

	entry := &schemaEntry{
		Subject: subject, Type: strings.ToLower(string(cmp.Or(registered.Type, schema.Avro))), Schema: registered.Schema,
		Metadata: string(registered.Metadata), RuleSet: string(registered.RuleSet),
	}
	if v[subject] == nil {
		v[subject] = map[int]*schemaEntry{}
	}
	v[subject][registered.Version] = entry

	for _, ref := range registered.References {
		imported, err := v.fetch(ctx, registry, schemaclient.Qualify(ref.Subject, subject), ref.Version)
		if err != nil {
			return nil, err
		}
		if err := v.fetchLater(ctx, registry, imported.Subject, ref.Version); err != nil {
			return nil, err
		}

		imported.Label = cmp.Or(imported.Label, fmt.Sprint("v", ref.Version))
		entry.References = append(entry.References, reference{Name: ref.Name, Subject: ref.Subject, Label: imported.Label, entry: imported})
	}
	return entry, nil
}

// fetchLater adds the versions after a referenced one, because each may be compatible only with its predecessor.
func (v schemaVersions) fetchLater(ctx context.Context, registry *schemaclient.Client, subject string, after int) error {
	versions, err := registry.SubjectVersions(ctx, subject)
	for _, version := range versions {
		if err == nil && version > after && v[subject][version] == nil {
			_, err = v.fetch(ctx, registry, subject, version)
		}
	}
	return err
}
