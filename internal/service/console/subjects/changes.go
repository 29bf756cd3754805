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
func definitionOf(text view.SchemaText) (schemaclient.Definition, error) {
	definition := schemaclient.Definition{Type: schema.Type(text.Type), Schema: text.Schema}
	switch {
	case text.Type != "" && !slices.Contains(text.Type.Values(), string(text.Type)):
		return definition, failure.Invalid("type", "The type must be one of "+strings.Join(text.Type.Values(), ", ")+".")
	case strings.TrimSpace(text.Schema) == "":
		return definition, failure.Invalid("schema", "The schema is required.")
	case len(text.References) > maxReferences:
		return definition, failure.Invalid("references", fmt.Sprintf("A schema can have at most %d references.", maxReferences))
	}

	for _, ref := range text.References {
		if ref.Name == "" || ref.Subject == "" || ref.Version < 1 {
			return definition, failure.Invalid("references", "Each reference needs a name, a subject and a version.")
		}
		definition.References = append(definition.References, sr.SchemaReference(ref))
	}
	return definition, nil
}

// Register registers a schema under a subject, unless the subject already has it. A dry run checks the schema and its
// compatibility instead. The caller sets the result's Command.
func (r Admin) Register(ctx context.Context, subject string, req view.NewSchema, dryRun bool) (view.Registered, error) {
	definition, err := definitionOf(req.SchemaText)
	result := view.Registered{Done: jsontype.Done{DryRun: dryRun}}
	if err != nil {
		return result, err
	}

	plainCtx := ctx
	if req.Normalize {
		ctx = sr.WithParams(ctx, sr.Normalize)
	}

	// After a failed lookup, a real run lets the registration report any error. The cases after that one are dry runs.
	found, lookupErr := r.Client.Lookup(ctx, subject, definition)
	switch {
	case lookupErr == nil:
		result.ID, result.Version = int(found.ID), found.Version
		result.Existing = true
		result.Message = fmt.Sprintf("Subject %s already has this schema as version %d.", subject, result.Version)
		return result, nil
	case !dryRun:
		if found, err = r.Client.Register(ctx, subject, definition); err != nil {
			return result, codec.Explain(err)
		}
		r.ForgetUsages()
		result.ID, result.Version = int(found.ID), found.Version
		result.Message = fmt.Sprintf("Version %d of subject %s was registered with ID %d.", result.Version, subject, result.ID)
		return result, nil
	case codec.ErrorCode(lookupErr) == sr.ErrSubjectNotFound.Code:
		result.Message = fmt.Sprintf("Subject %s will be created.", subject)
		definition.Subject = subject
		// No route validates the first version of a subject. An external registry may accept more than our parser.
		if _, err = r.Client.Parse(plainCtx, definition); err != nil && !r.AuthorizesUsers() {
			result.Warnings = []string{"The registry may reject this schema. " + codec.Reason(err)}
			err = nil
		}
	case codec.ErrorCode(lookupErr) == sr.ErrInvalidSchema.Code:
		err = lookupErr
	default:
		err = r.checkCompatibility(ctx, subject, definition, &result)
	}

	if notice := r.Describe(plainCtx, subject).Notice; notice != "" {
		result.Blocked = notice
	}
	return result, codec.Explain(err)
}

// checkCompatibility checks a schema against the versions that the subject's compatibility level covers, and records the outcome.
func (r Admin) checkCompatibility(ctx context.Context, subject string, definition schemaclient.Definition, outcome *view.Registered) error {
	var check sr.CheckCompatibilityResult
	path := "/compatibility" + schemaclient.SubjectPath(subject) + "/versions"
	if err := r.Do(ctx, http.MethodPost, path, definition, &check, sr.Verbose); err != nil {
		return err
	}

	outcome.Message = "The schema is compatible and will be added as a new version."
	if !check.Is {
		var with string
		outcome.Reasons, with = readableReasons(check.Messages)
		outcome.Message = "The schema is not compatible with " + with + "."
		outcome.Blocked = outcome.Message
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
	for _, message := range messages[:min(len(messages), maxReasons)] {
		if version, ok := strings.CutPrefix(message, "{oldSchemaVersion: "); ok {
			with = "version " + wording.Clip(strings.TrimSuffix(version, "}"), 20)
			continue
		}
		if strings.HasPrefix(message, "{oldSchema: ") || strings.HasPrefix(message, "{validateFields: ") ||
			strings.HasPrefix(message, "{compatibility: ") {
			continue
		}

		if parts := reasonSyntax().FindStringSubmatch(message); parts != nil {
			message = parts[2]
			if parts[3] != "" && !strings.Contains(message, parts[3]) {
				message += ": " + parts[3]
			}
			message += " (" + parts[1] + ")"
		}
		reasons = append(reasons, codec.Sentence(message))
	}
	return reasons, with
}

// SetCompatibility sets the level of a subject, or the global level if subject is "". An empty level removes the
// subject's own config. It also returns the request that makes the change, even if that has not been sent.
func (r Admin) SetCompatibility(
	ctx context.Context, subject string, level view.Compatibility, dryRun bool,
) (jsontype.Done, Request, error) {
	done := jsontype.Done{DryRun: dryRun}
	verb := tense(dryRun)
	body := map[string]view.Compatibility{"compatibility": level}
	req := Request{Method: http.MethodPut, Path: schemaclient.SettingPath("config", subject), Body: body}

	switch {
	case level == "" && subject != "":
		req.Method, req.Body = http.MethodDelete, nil
		done.Message = fmt.Sprintf("The compatibility level of subject %s %s reset to the global level.", subject, verb)
		var config map[string]any
		if err := r.Get(ctx, req.Path, &config); schemaclient.IsNotFound(err) {
			done.Message = fmt.Sprintf("Subject %s already uses the global compatibility level.", subject)
			return done, req, nil
		}
		delete(config, "compatibilityLevel")
		if len(config) > 0 {
			others := wording.Clip(strings.Join(slices.Sorted(maps.Keys(config)), ", "), 300)
			done.Warnings = append(done.Warnings, "This also removes the subject's other settings: "+others+".")
		}
	case !slices.Contains(level.Values(), string(level)):
		return done, req, failure.Invalid("compatibility", "The level must be one of "+strings.Join(level.Values(), ", ")+".")
	case subject == "":
		done.Message = fmt.Sprintf("The global compatibility level %s set to %s.", verb, level)
	default:
		done.Message = fmt.Sprintf("The compatibility level of subject %s %s set to %s.", subject, verb, level)
	}

	if dryRun {
		return done, req, nil
	}
	return done, req, codec.Explain(r.Do(ctx, req.Method, req.Path, req.Body, nil))
}

// tense returns the verb for a message about a change.
func tense(dryRun bool) string {
	if dryRun {
		return "will be"
	}
	return "was"
}

// Delete deletes a subject or one version. A permanent deletion is preceded by a soft one, as registries require.
func (r Admin) Delete(ctx context.Context, subject string, deletion view.SubjectDeletion, dryRun bool) (jsontype.Done, error) {
	done := jsontype.Done{DryRun: dryRun}
	found, err := r.Subject(ctx, subject)
	if err != nil {
		return done, err
	}

	what := "Subject " + subject
	path := schemaclient.SubjectPath(subject)
	deleted := found.Deleted
	if deletion.Version != 0 {
		i := slices.IndexFunc(found.History, func(v codec.SubjectVersion) bool { return v.Version == deletion.Version })
		if i < 0 {
			return done, failure.NotFound(fmt.Sprintf("Subject %s has no version %d.", subject, deletion.Version))
		}
		what = fmt.Sprintf("Version %d of subject %s", deletion.Version, subject)
		path = versionPath(subject, deletion.Version)
		deleted = found.History[i].Deleted
	}

	var requests []Request
	if !deleted {
		requests = append(requests, Request{Method: http.MethodDelete, Path: path})
	}
	done.Message = fmt.Sprintf("%s %s soft-deleted.", what, tense(dryRun))
	if deletion.Permanent {
		requests = append(requests, Request{Method: http.MethodDelete, Path: path, Permanent: true})
		done.Message = fmt.Sprintf("%s %s permanently deleted.", what, tense(dryRun))
	}
	if len(requests) == 0 {
		return done, failure.Invalid("permanent", what+" is already soft-deleted.")
	}
	if by := r.referrers(ctx, subject, found.History, deletion.Version); len(by) > 0 {
		return done, failure.Invalid("", fmt.Sprintf("%s is referenced by %s.", what, wording.Clip(strings.Join(by, ", "), 500)))
	}

	if dryRun {
		return done, nil
	}

	defer r.ForgetUsages()
	for i, req := range requests {
		var params []sr.Param
		if req.Permanent {
			params = append(params, sr.RawParams(map[string][]string{"permanent": {"true"}}))
		}
		// If the second request fails, the soft deletion has already happened, so the result is a success with a warning.
		if err := r.Do(ctx, req.Method, req.Path, nil, nil, params...); err != nil && i == 0 {
			return done, codec.Explain(err)
		} else if err != nil {
			done.Message = what + " was soft-deleted."
			done.Warnings = append(done.Warnings, "It could not be deleted permanently. "+codec.Reason(err))
		}
	}
	return done, nil
}

// referrers names the versions that prevent the deletion of a version, or of the whole subject if version is 0. It omits those that it
// cannot look up, because the registry checks again.
func (r Admin) referrers(ctx context.Context, subject string, history []codec.SubjectVersion, version int) []string {
	names := make([][]string, len(history))
	forEach(len(history), func(i int) {
		if version != 0 && version != history[i].Version {
			return
		}
		found, _ := r.referencedBy(ctx, subject, history[i].Version)
		for _, by := range found {
			if version != 0 || by.Subject != subject { // references within a subject are deleted with it
				names[i] = append(names[i], fmt.Sprintf("version %d of subject %s", by.Version, by.Subject))
			}
		}
	})
	return slices.Concat(names...)
}
