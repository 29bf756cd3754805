package subjects

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// Request is a request that changes the registry.
type Request struct {
	Method, Path string
	Permanent    bool // adds permanent=true
	Body         any  // nil for none
}

// maxReferences is the maximum number of direct references in a schema entered by a user.
const maxReferences = 100

// definitionOf validates a schema entered by a user.
func definitionOf(in view.SchemaText) (schemaclient.Definition, error) {
	d := schemaclient.Definition{Type: schema.Type(in.Type), Schema: in.Schema}
	switch {
	case in.Type != "" && !slices.Contains(in.Type.Values(), string(in.Type)):
		return d, failure.Invalid("type", "The type must be one of "+strings.Join(in.Type.Values(), ", ")+".")
	case strings.TrimSpace(in.Schema) == "":
		return d, failure.Invalid("schema", "The schema is required.")
	case len(in.References) > maxReferences:
		return d, failure.Invalid("references", fmt.Sprintf("A schema can have at most %d references.", maxReferences))
	}

	for _, ref := range in.References {
		if ref.Name == "" || ref.Subject == "" || ref.Version < 1 {
			return d, failure.Invalid("references", "Each reference needs a name, a subject and a version.")
		}
		d.References = append(d.References, sr.SchemaReference(ref))
	}
	return d, nil
}

// Register registers a schema under a subject, unless the subject already has it. A dry run checks the schema and its
// compatibility instead. The caller sets the result's Command.
func (r Admin) Register(ctx context.Context, subject string, in view.NewSchema, dryRun bool) (view.Registered, error) {
	d, err := definitionOf(in.SchemaText)
	v := view.Registered{Done: jsontype.Done{DryRun: dryRun}}
	if err != nil {
		return v, err
	}

	plain := ctx
	if in.Normalize {
		ctx = sr.WithParams(ctx, sr.Normalize)
	}

	// After a failed lookup, a real run lets the registration report any error. The cases after that one are dry runs.
	found, lookupErr := r.Client.Lookup(ctx, subject, d)
	switch {
	case lookupErr == nil:
		v.ID, v.Version, v.Existing = int(found.ID), found.Version, true
		v.Message = fmt.Sprintf("Subject %s already has this schema as version %d.", subject, v.Version)
		return v, nil
	case !dryRun:
		if found, err = r.Client.Register(ctx, subject, d); err != nil {
			return v, codec.Explain(err)
		}
		r.ForgetUsages()
		v.ID, v.Version = int(found.ID), found.Version
		v.Message = fmt.Sprintf("Version %d of subject %s was registered with ID %d.", v.Version, subject, v.ID)
		return v, nil
	case codec.ErrorCode(lookupErr) == sr.ErrSubjectNotFound.Code:
		v.Message = fmt.Sprintf("Subject %s will be created.", subject)
		d.Subject = subject
		// No route validates the first version of a subject. An external registry may accept more than our parser.
		if _, err = r.Client.Parse(plain, d); err != nil && !r.AuthorizesUsers() {
			v.Warnings, err = []string{"The registry may reject this schema. " + codec.Reason(err)}, nil
		}
	case codec.ErrorCode(lookupErr) == sr.ErrInvalidSchema.Code:
		err = lookupErr
	default:
		err = r.checkCompatibility(ctx, subject, d, &v)
	}

	if notice := r.Describe(plain, subject).Notice; notice != "" {
		v.Blocked = notice
	}
	return v, codec.Explain(err)
}

// checkCompatibility checks a schema against the versions that the subject's compatibility level covers, and records the outcome.
func (r Admin) checkCompatibility(ctx context.Context, subject string, d schemaclient.Definition, v *view.Registered) error {
	var result sr.CheckCompatibilityResult
	path := "/compatibility" + schemaclient.SubjectPath(subject) + "/versions"
	if err := r.Do(ctx, http.MethodPost, path, d, &result, sr.Verbose); err != nil {
		return err
	}

	v.Message = "The schema is compatible and will be added as a new version."
	if !result.Is {
		var with string
		v.Reasons, with = readableReasons(result.Messages)
		v.Message = "The schema is not compatible with " + with + "."
		v.Blocked = v.Message
	}
	return nil
}

var reasonSyntax = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?s)^\{errorType: ?['"](\w+)['"], description: ?['"](.*?)['"]+(?:, additionalInfo: ?['"](.*)['"])?\}$`)
})

// readableReasons converts the messages of a verbose compatibility check, which Confluent's registry formats like
// {errorType:'…', description:'…'}, to sentences. Other messages are kept as they are. with names the version that conflicts.
func readableReasons(messages []string) (reasons []string, with string) {
	const maxReasons = 100
	with = "the subject's earlier versions"
	for _, m := range messages[:min(len(messages), maxReasons)] {
		if version, ok := strings.CutPrefix(m, "{oldSchemaVersion: "); ok {
			with = "version " + wording.Clip(strings.TrimSuffix(version, "}"), 20)
			continue
		}
		if strings.HasPrefix(m, "{oldSchema: ") || strings.HasPrefix(m, "{validateFields: ") || strings.HasPrefix(m, "{compatibility: ") {
			continue
		}

		if parts := reasonSyntax().FindStringSubmatch(m); parts != nil {
			m = parts[2]
			if parts[3] != "" && !strings.Contains(m, parts[3]) {
				m += ": " + parts[3]
			}
			m += " (" + parts[1] + ")"
		}
		reasons = append(reasons, codec.Sentence(m))
	}
	return reasons, with
}

// SetCompatibility sets the level of a subject, or the global level if subject is "". An empty level removes the
// subject's own config. It also returns the request that makes the change, even if that has not been sent.
func (r Admin) SetCompatibility(
	ctx context.Context, subject string, level view.Compatibility, dryRun bool,
) (jsontype.Done, Request, error) {
	done, verb := jsontype.Done{DryRun: dryRun}, tense(dryRun)
	body := map[string]view.Compatibility{"compatibility": level}
	q := Request{Method: http.MethodPut, Path: schemaclient.SettingPath("config", subject), Body: body}

	switch {
	case level == "" && subject != "":
		q.Method, q.Body = http.MethodDelete, nil
		done.Message = fmt.Sprintf("The compatibility level of subject %s %s reset to the global level.", subject, verb)
		var config map[string]any
		if err := r.Get(ctx, q.Path, &config); schemaclient.IsNotFound(err) {
			done.Message = fmt.Sprintf("Subject %s already uses the global compatibility level.", subject)
			return done, q, nil
		}
		delete(config, "compatibilityLevel")
		if len(config) > 0 {
			others := wording.Clip(strings.Join(slices.Sorted(maps.Keys(config)), ", "), 300)
			done.Warnings = append(done.Warnings, "This also removes the subject's other settings: "+others+".")
		}
	case !slices.Contains(level.Values(), string(level)):
		return done, q, failure.Invalid("compatibility", "The level must be one of "+strings.Join(level.Values(), ", ")+".")
	case subject == "":
		done.Message = fmt.Sprintf("The global compatibility level %s set to %s.", verb, level)
	default:
		done.Message = fmt.Sprintf("The compatibility level of subject %s %s set to %s.", subject, verb, level)
	}

	if dryRun {
		return done, q, nil
	}
	return done, q, codec.Explain(r.Do(ctx, q.Method, q.Path, q.Body, nil))
}

// tense returns the verb for a message about a change.
func tense(dryRun bool) string {
	if dryRun {
		return "will be"
	}
	return "was"
}

// Delete deletes a subject or one version. A permanent deletion is preceded by a soft one, as registries require.
func (r Admin) Delete(ctx context.Context, subject string, in view.SubjectDeletion, dryRun bool) (jsontype.Done, error) {
	done := jsontype.Done{DryRun: dryRun}
	s, err := r.Subject(ctx, subject)
	if err != nil {
		return done, err
	}

	what, path, deleted := "Subject "+subject, schemaclient.SubjectPath(subject), s.Deleted
	if in.Version != 0 {
		i := slices.IndexFunc(s.History, func(v codec.SubjectVersion) bool { return v.Version == in.Version })
		if i < 0 {
			return done, failure.NotFound(fmt.Sprintf("Subject %s has no version %d.", subject, in.Version))
		}
		what, path, deleted = fmt.Sprintf("Version %d of subject %s", in.Version, subject), versionPath(subject, in.Version), s.History[i].Deleted
	}

	var requests []Request
	if !deleted {
		requests = append(requests, Request{Method: http.MethodDelete, Path: path})
	}
	done.Message = fmt.Sprintf("%s %s soft-deleted.", what, tense(dryRun))
	if in.Permanent {
		requests = append(requests, Request{Method: http.MethodDelete, Path: path, Permanent: true})
		done.Message = fmt.Sprintf("%s %s permanently deleted.", what, tense(dryRun))
	}
	if len(requests) == 0 {
		return done, failure.Invalid("permanent", what+" is already soft-deleted.")
	}

	if dryRun {
		return done, nil
	}

	defer r.ForgetUsages()
	for i, q := range requests {
		var params []sr.Param
		if q.Permanent {
			params = append(params, sr.RawParams(map[string][]string{"permanent": {"true"}}))
		}
		// If the second request fails, the soft deletion has already happened, so the result is a success with a warning.
		if err := r.Do(ctx, q.Method, q.Path, nil, nil, params...); err != nil && i == 0 {
			return done, codec.Explain(err)
		} else if err != nil {
			done.Message = what + " was soft-deleted."
			done.Warnings = append(done.Warnings, "It could not be deleted permanently. "+codec.Reason(err))
		}
	}
	return done, nil
}
