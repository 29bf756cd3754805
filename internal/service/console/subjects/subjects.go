package subjects

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// forEach calls f with 0 to n-1, at most ParallelRequests at a time.
func forEach(n int, f func(i int)) {
	var running sync.WaitGroup
	for worker := range min(n, codec.ParallelRequests) {
		running.Go(func() {
			for i := worker; i < n; i += codec.ParallelRequests {
				f(i)
			}
		})
	}
	running.Wait()
}

// Admin lists, describes and changes the subjects of a registry.
type Admin struct{ *codec.Registry }

// detailsTimeout limits the requests for details whose absence does not fail a page.
const detailsTimeout = 10 * time.Second

// maxReferencing is the maximum number of schemas that are listed as referencing a version.
const maxReferencing = 100

func versionPath(subject string, version int) string {
	return schemaclient.SubjectPath(subject) + "/versions/" + strconv.Itoa(version)
}

// Describe returns the global compatibility level, and the mode of a subject or, if subject is "", of the registry.
// Settings that cannot be read are omitted.
func (r Admin) Describe(ctx context.Context, subject string) view.SchemaRegistry {
	ctx, cancel := context.WithTimeout(ctx, detailsTimeout)
	defer cancel()

	registry := view.SchemaRegistry{Configured: true, BuiltIn: r.AuthorizesUsers(), URL: strings.Join(r.ClientURLs(), ",")}
	registry.Compatibility, _ = r.level(ctx, "")

	var mode struct {
		Mode string `json:"mode"`
	}
	if r.Get(ctx, schemaclient.SettingPath("mode", subject), &mode, sr.DefaultToGlobal) != nil {
		return registry
	}

	what := "The schema registry"
	if subject != "" {
		what = "This subject"
	}
	registry.Mode = wording.Clip(mode.Mode, 50)
	switch registry.Mode {
	case "READONLY", "READONLY_OVERRIDE":
		registry.Notice = what + " is read-only, because its mode is " + registry.Mode + "."
		var status struct {
			Reason string `json:"reason"`
		}
		// Only brolga's registry has this route. It is also read-only if its topic belongs to another registry.
		if r.Get(ctx, "/brolga/status", &status) == nil && status.Reason != "" {
			registry.Notice = "The schema registry is read-only. " + codec.Sentence(status.Reason)
		}
	case "IMPORT":
		registry.Notice = what + " is in IMPORT mode, so it accepts only schemas with explicit IDs."
	}
	return registry
}

// level returns the compatibility level that is set for a subject, or the global one if subject is "". It returns "" if there is none, or
// if it is not one that the console knows.
func (r Admin) level(ctx context.Context, subject string, params ...sr.Param) (view.Compatibility, error) {
	var config struct {
		Level view.Compatibility `json:"compatibilityLevel"`
	}
	err := r.Get(ctx, schemaclient.SettingPath("config", subject), &config, params...)
	isKnown := slices.Contains(config.Level.Values(), string(config.Level))
	if schemaclient.IsNotFound(err) || (err == nil && !isKnown) {
		return "", nil
	}
	return config.Level, err
}

// Subjects returns the sorted names of the subjects, optionally including soft-deleted ones.
func (r Admin) Subjects(ctx context.Context, deleted bool) ([]string, error) {
	var params []sr.Param
	if deleted {
		params = append(params, sr.ShowDeleted)
	}

	names, err := r.Client.Subjects(sr.WithParams(ctx, params...))
	if err != nil {
		f, _ := failure.Explain(codec.Explain(err))
		if f.Field != "" { // the response could not be decoded
			return nil, failure.Invalid("", "The server's response is not a list of subjects. Check the URL of the schema registry.")
		}
		return nil, f
	}
	slices.Sort(names)
	return names, nil
}

// Rows summarizes subjects. A row whose details cannot be read has a Problem.
func (r Admin) Rows(ctx context.Context, names []string, global view.Compatibility) []view.SubjectRow {
	ctx, cancel := context.WithTimeout(ctx, detailsTimeout)
	defer cancel()
	rows := make([]view.SubjectRow, len(names))
	forEach(len(names), func(i int) {
		var err error
		if rows[i], _, err = r.row(ctx, names[i], global); err != nil {
			rows[i].Problem = codec.Reason(err)
		}
	})
	return rows
}

// row summarizes a subject. It also returns the subject's versions: the soft-deleted ones if row.Deleted is set,
// otherwise the others. After an error, the row has the name and whatever else has been read.
func (r Admin) row(ctx context.Context, name string, global view.Compatibility) (row view.SubjectRow, versions []int, err error) {
	row.Name = name
	if versions, err = r.Client.SubjectVersions(ctx, name); schemaclient.IsNotFound(err) {
		row.Deleted = true
		versions, err = r.Client.SubjectVersions(sr.WithParams(ctx, sr.ShowDeleted), name)
	}
	if err != nil || len(versions) == 0 {
		return view.SubjectRow{Name: name}, nil, cmp.Or(err, failure.NotFound("Subject not found."))
	}

	row.Versions, row.Latest = len(versions), slices.Max(versions)
	latest, err := r.Client.Version(sr.WithParams(ctx, sr.ShowDeleted), name, row.Latest)
	if err != nil {
		return row, nil, err
	}
	row.Type, row.ID = typeOf(latest), int(latest.ID)

	// A user may be allowed to read a subject but not its config.
	if row.Compatibility, err = r.level(ctx, name); err == nil && row.Compatibility == "" {
		row.Compatibility, row.Inherited = global, true
		// A subject in a context can inherit the level of that context instead.
		if prefix, _ := schemaclient.SplitContext(name); prefix != "" || global == "" {
			row.Compatibility, _ = r.level(ctx, name, sr.DefaultToGlobal)
		}
	}
	return row, versions, nil
}

// typeOf returns the type of a schema. Registries omit it for Avro.
func typeOf(d schemaclient.Definition) codec.SchemaType {
	return codec.SchemaType(cmp.Or(d.Type, schema.Avro))
}

// Subject returns a subject with all its versions, including soft-deleted ones.
func (r Admin) Subject(ctx context.Context, name string) (view.Subject, error) {
	result := view.Subject{Registry: r.Describe(ctx, name)}
	row, live, err := r.row(ctx, name, result.Registry.Compatibility)
	if err != nil {
		return result, codec.Explain(err)
	}

	all, err := r.Client.SubjectVersions(sr.WithParams(ctx, sr.ShowDeleted), name)
	if err != nil {
		return result, codec.Explain(err)
	}

	result.SubjectRow = row
	slices.Sort(all)
	slices.Sort(live)
	for _, version := range all {
		_, isLive := slices.BinarySearch(live, version)
		result.History = append(result.History, codec.SubjectVersion{Subject: name, Version: version, Deleted: row.Deleted || !isLive})
	}
	return result, nil
}

// Version returns a version of a subject, or the latest one if version is 0.
func (r Admin) Version(ctx context.Context, subject string, version int) (view.SchemaVersion, error) {
	definition, err := r.Definition(ctx, subject, version)
	if err != nil {
		return view.SchemaVersion{}, codec.Explain(err)
	}

	result := view.SchemaVersion{
		SubjectVersion: codec.SubjectVersion{Subject: subject, Version: definition.Version, Deleted: definition.Deleted},
		SchemaText:     view.SchemaText{Type: typeOf(definition), Schema: definition.Schema},
		ID:             int(definition.ID),
		GUID:           definition.GUID,
		Metadata:       unlessNull(definition.Metadata),
		RuleSet:        unlessNull(definition.RuleSet),
	}
	for _, ref := range definition.References {
		ref.Subject = schemaclient.Qualify(ref.Subject, subject)
		result.References = append(result.References, view.SchemaReference(ref))
	}

	ctx, cancel := context.WithTimeout(ctx, detailsTimeout)
	defer cancel()
	if definition.Type == schema.Protobuf {
		if s, err := r.Client.Parse(ctx, definition); err != nil {
			result.Problem = "Failed to list the messages. " + codec.Reason(err)
		} else {
			for _, m := range s.Messages() {
				result.Messages = append(result.Messages, m.Name)
			}
		}
	}

	// Registries report no references to a soft-deleted version; some report that it does not exist.
	if result.ReferencedBy, err = r.referencedBy(ctx, subject, definition.Version); err != nil && !schemaclient.IsNotFound(err) {
		result.Problem = "Failed to list the schemas that reference this version. " + codec.Reason(err)
	}
	return result, nil
}

// unlessNull returns JSON as a string, or "" for null.
func unlessNull(text []byte) string {
	if string(text) == "null" {
		return ""
	}
	return string(text)
}

// referencedBy returns the versions of up to maxReferencing schemas that reference a version. If some of them cannot be looked up, it
// returns the others together with the first error.
func (r Admin) referencedBy(ctx context.Context, subject string, version int) ([]codec.SubjectVersion, error) {
	ids, err := schemaclient.List[int](ctx, r.Client, versionPath(subject, version)+"/referencedby")
	if err != nil {
		return nil, err
	}
	ids = ids[:min(len(ids), maxReferencing)]

	prefix, _ := schemaclient.SplitContext(subject)
	found, errs := make([][]codec.SubjectVersion, len(ids)), make([]error, len(ids))
	forEach(len(ids), func(i int) {
		found[i], errs[i] = r.VersionsByID(ctx, ids[i], sr.Subject(prefix))
	})

	all := slices.Concat(found...)
	slices.SortFunc(all, func(a, b codec.SubjectVersion) int {
		return cmp.Or(cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Version, b.Version))
	})
	return all, cmp.Or(errs...)
}

// Example returns a generated record for a version, as JSON. message is the name of a Protobuf message, or "".
func (r Admin) Example(ctx context.Context, subject string, version int, message string) (string, error) {
	e, err := r.Encoder(ctx, codec.RecordSchema{Subject: subject, Version: version, Message: message}, "")
	if err != nil {
		return "", err
	}
	return string(e.Example()), nil
}
