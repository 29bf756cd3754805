package apply

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

var errNoRegistry = errors.New("no schema registry is configured")

// schemaPlanner holds what is known about the entries that have been planned.
type schemaPlanner struct {
	*Plan
	registry *schemaclient.Client
	subjects map[string]*subjectState
	sources  map[*schemaEntry]schema.Source
	versions map[*schemaEntry]int // of the registered entries; Execute adds the others
}

// subjectState describes a subject in the registry, and what the plan does to it.
type subjectState struct {
	versions     []int  // the registered ones
	level        string // after the plan
	levelChanges bool
	pending      []*schema.Schema // the versions that the plan adds
	last         *schemaEntry     // its last entry in the file so far
}

// qualified returns the referenced subject, in the context of the referring entry unless it names its own.
func (r reference) qualified(from *schemaEntry) string {
	return schemaclient.Qualify(r.Subject, from.Subject)
}

// setting returns the effective compatibility level ("config") or the mode of a subject, or of the registry for "".
func (t Target) setting(ctx context.Context, name, subject string) (string, error) {
	var body struct{ CompatibilityLevel, Mode string }
	err := t.Registry.Do(sr.WithParams(ctx, sr.DefaultToGlobal), http.MethodGet, schemaclient.SettingPath(name, subject), nil, &body)
	value := cmp.Or(body.CompatibilityLevel, body.Mode)
	if subject != "" && value == "" && (err == nil || schemaclient.IsNotFound(err)) {
		return t.setting(ctx, name, "")
	}
	return value, err
}

// ownLevel returns the compatibility level of a subject, or "" if it inherits one.
func (t Target) ownLevel(ctx context.Context, subject string) (string, error) {
	var body struct{ CompatibilityLevel string }
	err := t.Registry.Do(ctx, http.MethodGet, schemaclient.SettingPath("config", subject), nil, &body)
	if schemaclient.IsNotFound(err) {
		return "", nil
	}
	return body.CompatibilityLevel, err
}

func (p *Plan) planSchemas(ctx context.Context) error {
	if p.file.HasSchemas() && p.target.Registry == nil {
		return errNoRegistry
	}

	planner := schemaPlanner{
		Plan:     p,
		registry: p.target.Registry,
		subjects: map[string]*subjectState{},
		sources:  map[*schemaEntry]schema.Source{},
		versions: map[*schemaEntry]int{},
	}
	for _, entry := range p.file.Schemas {
		err := planner.planEntry(ctx, entry)
		if schemaclient.IsOutage(err) {
			return err
		} else if err != nil {
			p.problems.addf(entry.line, "cannot register the schema for subject %s: %w", entry.Subject, err)
		}
	}

	for _, name := range sortedKeys(planner.subjects) {
		state := planner.subjects[name]
		version := planner.versions[state.last]
		if version > 0 && slices.ContainsFunc(state.versions, func(v int) bool { return v > version }) {
			p.notef("The file has version %d of subject %s, whose latest version remains %d.", version, name, slices.Max(state.versions))
		}
	}
	return nil
}

// subject reads a subject once, and plans the change of its compatibility level.
func (s schemaPlanner) subject(ctx context.Context, name string) (*subjectState, error) {
	if state := s.subjects[name]; state != nil {
		return state, nil
	}

	versions, err := s.registry.SubjectVersions(ctx, name)
	if err != nil && !schemaclient.IsNotFound(err) {
		return nil, err
	}
	state := &subjectState{versions: versions}
	state.level, err = s.target.setting(ctx, "config", name)
	if err != nil {
		return nil, err
	}
	s.subjects[name] = state

	i := slices.IndexFunc(s.file.Schemas, func(e *schemaEntry) bool { return e.Subject == name && e.Compatibility != "" })
	if i < 0 {
		return state, nil
	}
	level := s.file.Schemas[i].Compatibility
	own, err := s.target.ownLevel(ctx, name)
	if err != nil || own == level {
		return state, err
	}

	change := &Change{Action: Update, Resource: "subject", Name: name, Line: s.file.Schemas[i].line}
	change.Details = []string{"compatibility: " + cmp.Or(own, state.level+" (default)") + " -> " + level}
	if len(state.versions) == 0 {
		change.Action = Create
	}

	if !s.skips(change) {
		state.levelChanges = level != state.level
		state.level = level
		s.add(registerSchemas, change, func(ctx context.Context) error {
			return s.registry.Do(ctx, http.MethodPut, schemaclient.SettingPath("config", name), map[string]string{"compatibility": level}, nil)
		})
	}
	return state, nil
}

// resolve returns the references of an entry, with the versions of those outside the file, and records the entry's source.
func (s schemaPlanner) resolve(ctx context.Context, entry *schemaEntry) ([]reference, error) {
	source := schema.Source{Type: entry.schemaType(), Text: entry.Schema}
	refs := slices.Clone(entry.References)
	for i, ref := range refs {
		imported := s.sources[ref.entry]
		if ref.entry == nil {
			found, err := s.registry.Version(ctx, ref.qualified(entry), cmp.Or(ref.Version, schemaclient.Latest))
			if err == nil {
				imported, err = s.registry.Source(ctx, found)
			}
			if err != nil {
				return nil, fmt.Errorf("failed to fetch reference %s: %w", ref.Name, err)
			}
			refs[i].Version = found.Version
		}

		addDependency(&source, ref.Name, imported)
	}
	s.sources[entry] = source
	return refs, nil
}

// definition returns an entry as a request. complete is false until all schemas that it references are registered.
func (s schemaPlanner) definition(entry *schemaEntry, refs []reference) (d schemaclient.Definition, complete bool) {
	d = schemaclient.Definition{
		Type: entry.schemaType(), Schema: entry.Schema, Metadata: json.RawMessage(entry.Metadata), RuleSet: json.RawMessage(entry.RuleSet),
	}
	for _, ref := range refs {
		version := cmp.Or(ref.Version, s.versions[ref.entry])
		d.References = append(d.References, sr.SchemaReference{Name: ref.Name, Subject: ref.Subject, Version: version})
	}
	return d, !slices.ContainsFunc(d.References, func(r sr.SchemaReference) bool { return r.Version == 0 })
}

// planEntry plans the registration of a schema unless the subject already has it. It fails if the schema is invalid or
// incompatible, or if the subject is known not to be in READWRITE mode.
func (s schemaPlanner) planEntry(ctx context.Context, entry *schemaEntry) error {
	state, err := s.subject(ctx, entry.Subject)
	if err != nil {
		return err
	}
	state.last = entry

	refs, err := s.resolve(ctx, entry)
	if err != nil {
		return err
	}

	// The entry needs no change if the lookup finds it.
	definition, complete := s.definition(entry, refs)
	if complete && len(state.versions) > 0 {
		found, err := s.registry.Lookup(ctx, entry.Subject, definition)
		if !schemaclient.IsNotFound(err) {
			s.versions[entry] = found.Version
			return err
		}
	}

	if mode, err := s.target.setting(ctx, "mode", entry.Subject); err == nil && mode != "READWRITE" {
		return fmt.Errorf("the subject is in %s mode", mode)
	}
	parsed, err := schema.Parse(s.sources[entry])
	if err != nil {
		return err
	}

	// The registry can check compatibility only against its current state, without the earlier changes of the plan.
	var reasons []string
	dependsOnPlan := !complete || state.levelChanges || len(state.pending) > 0
	if !dependsOnPlan && len(state.versions) > 0 {
		reasons, err = s.checkWithRegistry(ctx, entry.Subject, definition)
	} else {
		reasons, err = s.checkLocally(ctx, entry.Subject, parsed)
	}
	if err != nil {
		return err
	}
	if len(reasons) > 0 {
		return fmt.Errorf("it violates %s compatibility: %s", state.level, reasons[0])
	}

	change := &Change{Action: Create, Resource: "schema", Name: entry.Subject, Details: []string{"type: " + entry.Type}, Line: entry.line}
	if len(state.versions)+len(state.pending) > 0 {
		change.Action, change.Details = Update, []string{"add a version"}
	}
	if entry.file != "" {
		change.Details = append(change.Details, "file: "+entry.file)
	}
	state.pending = append(state.pending, parsed)

	s.add(registerSchemas, change, func(ctx context.Context) error {
		definition, _ := s.definition(entry, refs) // by now, the earlier steps have registered what it references
		registered, err := s.registry.Register(ctx, entry.Subject, definition)
		s.versions[entry] = registered.Version
		return err
	})
	return nil
}

// checkWithRegistry returns the reasons why a schema is incompatible with a subject.
func (s schemaPlanner) checkWithRegistry(ctx context.Context, subject string, d schemaclient.Definition) ([]string, error) {
	var result sr.CheckCompatibilityResult
	path := "/compatibility" + schemaclient.SubjectPath(subject) + "/versions"
	if err := s.registry.Do(sr.WithParams(ctx, sr.Verbose), http.MethodPost, path, d, &result); err != nil || result.Is {
		return nil, err
	}
	return append(result.Messages, "the registry gives no reason"), nil // the caller needs at least one reason
}

// checkLocally is like checkWithRegistry for a new subject, or for a schema that depends on earlier changes of the plan, which the
// registry does not know yet.
func (s schemaPlanner) checkLocally(ctx context.Context, subject string, next *schema.Schema) ([]string, error) {
	state := s.subjects[subject]
	direction, transitive := strings.CutSuffix(state.level, "_TRANSITIVE")

	// A level that is not transitive compares only with the latest version, which is a pending one if there is any.
	versions, earlier := state.versions, slices.Clone(state.pending)
	switch {
	case direction == "NONE":
		return nil, nil
	case transitive:
	case len(earlier) > 0:
		versions, earlier = nil, earlier[len(earlier)-1:]
	case len(versions) > 0:
		versions = []int{slices.Max(versions)}
	}

	for _, version := range versions {
		d, err := s.registry.Version(ctx, subject, version)
		if err != nil {
			return nil, err
		}
		parsed, err := s.registry.Parse(ctx, d)
		if err != nil {
			return nil, err
		}
		earlier = append(earlier, parsed)
	}

	var reasons []string
	for _, old := range earlier {
		if direction != "FORWARD" {
			reasons = append(reasons, schema.Explain(next, old, "new", "old")...)
		}
		if direction != "BACKWARD" {
			reasons = append(reasons, schema.Explain(old, next, "old", "new")...)
		}
	}
	return reasons, nil
}
