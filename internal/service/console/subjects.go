package console

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/pattern"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/records/codec"
	"github.com/brolga-io/brolga/internal/service/console/subjects"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (t *routeTable) schemas() {
	t.tag = "schemas"
	const c = "/clusters/{cluster}"
	const s = c + "/subjects/{subject}"
	t.get(c+"/subjects", "listSubjects", "List the subjects of the schema registry, with server-side search and pagination.",
		withQuery((*call).listSubjects))
	t.patch(c+"/schema-registry/config", "setGlobalCompatibility", "Set the global compatibility level.", change((*call).setCompatibility))
	t.get(s, "getSubject", "Get a subject and its versions, including soft-deleted ones.", noInput((*call).subject))
	t.patch(s+"/config", "setSubjectCompatibility", "Set or remove the compatibility level of a subject.", change((*call).setCompatibility))
	t.post(s+"/delete", "deleteSubject", "Delete a subject or one of its versions.", change((*call).deleteSubject))
	t.post(s+"/versions", "registerSchema", "Register a schema. With dryRun, check its compatibility with the subject's versions.",
		change((*call).registerSchema))
	t.get(s+"/versions/{version}", "getSchemaVersion", "Get a schema and its references. The version can be \"latest\".",
		noInput((*call).schemaVersion))
	t.get(s+"/versions/{version}/example", "getSchemaExample", "Generate a record that matches a schema.", withQuery((*call).schemaExample))
	t.get(c+"/topics/{topic}/subjects", "getTopicSubjects", "List the subjects that are named after a topic.", noInput((*call).topicSubjects))
	t.post(c+"/topics/{topic}/schema-check", "checkSchema", "Report which of a topic's newest records a schema could not read, and which "+
		"groups consume the topic.", withBody((*call).checkSchema)).Changes = false
}

// Default and maximum number of subjects per page. Each one takes three requests to the registry.
const (
	subjectPage    = 50
	maxSubjectPage = 100
)

// registryAccess is a cluster's schema registry as the caller may use it. The built-in registry authorizes each request.
// An external one sees only the console's credentials, so the console requires ALTER on the cluster, as for Kafka
// Connect. Users without it can only read the subjects of the topics that they can describe.
type registryAccess struct {
	subjects.Admin
	cluster  *cluster
	metadata *clusterinfo.Metadata // nil if the cluster is unreachable
	// unrestricted is set if the console adds no restrictions of its own: the registry authorizes the caller, or the caller has ALTER.
	unrestricted bool
}

func errNoRegistry() error {
	return &failure.Error{Status: http.StatusNotFound, Code: failure.CodeNotAvailable, Message: "This cluster has no schema registry."}
}

const registryRestriction = "You need ALTER on the cluster to change schemas, and to view subjects other than those of your topics."

// errRegistryRestricted returns the error for something that a restricted caller may not do.
func errRegistryRestricted() error { return failure.Forbidden(registryRestriction) }

// registryOf returns a cluster's registry with the caller's restrictions. Lacking ALTER is not an error.
func (c *call) registryOf(cluster *cluster) (*registryAccess, error) {
	if cluster.Records.Registry == nil {
		return nil, errNoRegistry()
	}

	registry := &registryAccess{Admin: subjects.Admin{Registry: cluster.Records.Registry}, cluster: cluster}
	if registry.AuthorizesUsers() {
		registry.unrestricted = true
	} else {
		err := c.requireClusterAlter(registryRestriction)
		if err != nil && !failure.Denied(err) {
			return nil, err
		}
		registry.unrestricted = err == nil
	}

	if registry.unrestricted {
		registry.metadata = cluster.Meta.Newest.Load() // only for links, which must not wait for an unreachable cluster
	}
	if registry.metadata == nil || cluster.Meta.Problem() == nil {
		registry.metadata, _ = cluster.Metadata(c) // without metadata, no subject belongs to a topic
	}
	return registry, nil
}

// checkSubject implements records.ReadWriter.CheckSubject. ctx must be the call.
func (k *cluster) checkSubject(ctx context.Context, subject string) error {
	a, err := ctx.(*call).registryOf(k)
	if err == nil && !a.visible(subject) {
		return errRegistryRestricted()
	}
	return err
}

// findSubject returns the registry and the subject in the request path, which is "" for the routes without one. It fails if a
// restricted caller wants to make a change, or may not see the subject.
func (c *call) findSubject() (*registryAccess, string, error) {
	a, err := c.registryOf(c.cluster)
	if err != nil {
		return nil, "", err
	}

	subject := c.pathValue("subject")
	if (c.route.Changes && !a.unrestricted) || !a.visible(subject) {
		return nil, "", errRegistryRestricted()
	}
	return a, subject, nil
}

// topicOf returns the topic and the part of its records that a subject is named after. The topic is "" if the caller can see none.
func (a *registryAccess) topicOf(subject string) (string, codec.PayloadPart) {
	return a.TopicOf(subject, func(topic string) bool { return a.metadata != nil && a.metadata.Topics[topic] != nil })
}

// visible reports whether the caller may read a subject.
func (a *registryAccess) visible(subject string) bool {
	if a.unrestricted {
		return true
	}
	topic, _ := a.topicOf(subject)
	return topic != ""
}

// restrict adds the reason why the caller cannot change the registry, if there is one.
func (a *registryAccess) restrict(v view.SchemaRegistry) view.SchemaRegistry {
	if !a.unrestricted {
		v.Denied = "You need ALTER on the cluster to change schemas."
	}
	return v
}

// withTopics sets the topic and the part in each row, and returns the rows.
func (a *registryAccess) withTopics(rows []view.SubjectRow) []view.SubjectRow {
	for i := range rows {
		rows[i].Topic, rows[i].Part = a.topicOf(rows[i].Name)
	}
	return rows
}

func (c *call) listSubjects(query view.SubjectQuery) (view.SubjectPage, error) {
	var page view.SubjectPage
	cluster := c.cluster
	if cluster.Records.Registry == nil {
		return page, nil
	}

	registry, err := c.registryOf(cluster)
	if err != nil {
		return page, err
	}
	names, err := registry.Subjects(c, query.Deleted)
	if err != nil {
		return page, err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !registry.visible(name) })
	page.Total = len(names)

	words := strings.Fields(strings.ToLower(query.Search))
	names = slices.DeleteFunc(names, func(name string) bool {
		lower := strings.ToLower(name)
		return slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(lower, word) })
	})
	page.Matched = len(names)

	if query.Limit <= 0 {
		query.Limit = subjectPage
	}
	names = pageOf(names, query.Offset, min(query.Limit, maxSubjectPage))
	if query.NamesOnly {
		page.Registry.Configured = true
		for _, name := range names {
			page.Subjects = append(page.Subjects, view.SubjectRow{Name: name})
		}
		return page, nil
	}

	page.Registry = registry.restrict(registry.Describe(c, ""))
	page.Subjects = registry.withTopics(registry.Rows(c, names, page.Registry.Compatibility))
	return page, nil
}

func (c *call) topicSubjects() (view.TopicSubjects, error) {
	var result view.TopicSubjects
	cluster, _, found, err := c.findTopic()
	if err != nil || cluster.Records.Registry == nil {
		return result, err
	}

	registry, err := c.registryOf(cluster)
	if err != nil {
		return result, err
	}

	names, err := registry.Subjects(c, false)
	if err != nil {
		return result, err
	}
	names = slices.DeleteFunc(names, func(name string) bool { topic, _ := registry.topicOf(name); return topic != found.Name })

	result.Registry = registry.restrict(registry.Describe(c, ""))
	result.KeySubject, result.ValueSubject = registry.SubjectOf(found.Name, true), registry.SubjectOf(found.Name, false)
	result.ValueNamed = cluster.Records.TypeOf(found.Name) != nil

	// The topic's default subjects must be among those that are kept.
	if len(names) > maxSubjectPage {
		isDefault := func(name string) bool { return name == result.KeySubject || name == result.ValueSubject }
		names = slices.DeleteFunc(names, isDefault)[:maxSubjectPage-2]
		names = append(names, result.KeySubject, result.ValueSubject)
	}

	result.Subjects = registry.withTopics(registry.Rows(c, names, result.Registry.Compatibility))
	return result, nil
}

func (c *call) subject() (view.Subject, error) {
	a, name, err := c.findSubject()
	if err != nil {
		return view.Subject{}, err
	}
	v, err := a.Subject(c, name)
	v.Registry = a.restrict(v.Registry)
	v.Topic, v.Part = a.topicOf(name)
	return v, err
}

// findVersion is like findSubject, and also returns the version in the request path, or 0 for "latest".
func (c *call) findVersion() (a *registryAccess, subject string, version int, err error) {
	if a, subject, err = c.findSubject(); err != nil || c.pathValue("version") == "latest" {
		return a, subject, 0, err
	}
	if version, err = strconv.Atoi(c.pathValue("version")); err != nil || version < 1 {
		return nil, "", 0, failure.NotFound("Version not found.")
	}
	return a, subject, version, nil
}

func (c *call) schemaVersion() (view.SchemaVersion, error) {
	a, subject, version, err := c.findVersion()
	if err != nil {
		return view.SchemaVersion{}, err
	}
	v, err := a.Version(c, subject, version)
	v.ReferencedBy = slices.DeleteFunc(v.ReferencedBy, func(by codec.SubjectVersion) bool { return !a.visible(by.Subject) })
	return v, err
}

func (c *call) schemaExample(q view.ExampleQuery) (view.SchemaExample, error) {
	a, subject, version, err := c.findVersion()
	if err != nil {
		return view.SchemaExample{}, err
	}

	if err := c.memory.add(pattern.MaxBytes); err != nil { // it evaluates the patterns of a JSON Schema
		return view.SchemaExample{}, err
	}

	text, err := a.Example(c, subject, version, q.Message)
	return view.SchemaExample{JSON: text}, err
}

// schemaByteCost estimates the memory needed to parse one byte of a schema.
const schemaByteCost = 40

func (c *call) registerSchema(in view.NewSchema) (view.Registered, error) {
	registry, subject, err := c.findSubject()
	if err != nil {
		return view.Registered{}, err
	}
	if err := c.memory.add(schemaByteCost * int64(len(in.Schema))); err != nil {
		return view.Registered{}, err
	}

	result, err := registry.Register(c, subject, in, c.DryRun)
	if err != nil {
		return view.Registered{}, err
	}

	line := registry.cluster.RegistryCommand("schema", "register").On(subject, "/dev/stdin").AddIf(in.Normalize, "--normalize")
	for _, r := range in.References {
		line.Add("--reference", fmt.Sprintf("%s=%s:%d", r.Name, r.Subject, r.Version))
	}
	if len(in.Schema) <= maxCommandText {
		result.Command = line.Add("--type", strings.ToLower(cmp.Or(string(in.Type), "AVRO"))).Reading(in.Schema)
	}

	if !c.DryRun && !result.Existing {
		c.logSchemaChange(registry, subject, result.Message)
	}
	return result, nil
}

func (c *call) setCompatibility(in view.CompatibilityChange) (jsontype.Done, error) {
	registry, subject, err := c.findSubject()
	if err != nil {
		return jsontype.Done{}, err
	}
	done, request, err := registry.SetCompatibility(c, subject, in.Compatibility, c.DryRun)
	if err != nil {
		return jsontype.Done{}, err
	}

	done.Command = registry.curl(request)
	if !c.DryRun {
		c.logSchemaChange(registry, subject, done.Message)
	}
	return done, nil
}

func (c *call) deleteSubject(in view.SubjectDeletion) (jsontype.Done, error) {
	registry, subject, err := c.findSubject()
	if err != nil {
		return jsontype.Done{}, err
	}
	done, err := registry.Delete(c, subject, in, c.DryRun)
	if err != nil {
		return jsontype.Done{}, err
	}

	line := registry.cluster.RegistryCommand("schema", "delete").On(subject).AddIf(in.Version != 0, "--version", fmt.Sprint(in.Version))
	done.Command = line.AddIf(in.Permanent, "--permanent").Add("--yes").String()
	if !c.DryRun {
		c.logSchemaChange(registry, subject, done.Message)
	} else if topic, _ := registry.topicOf(subject); topic != "" && in.Permanent {
		done.Warnings = append(done.Warnings, fmt.Sprintf("Topic %s exists and may contain records that need this schema.", topic))
	}
	return done, nil
}

func (c *call) logSchemaChange(a *registryAccess, subject, sentence string) {
	topic, _ := a.topicOf(subject)
	c.LogChange(history.Event{Topic: topic, Sentence: sentence})
}

// curl returns the command line for a request that has no native command. It omits the password, so curl prompts for it.
func (a *registryAccess) curl(q subjects.Request) string {
	if len(a.URLs) == 0 {
		return ""
	}

	user := a.User
	if a.BuiltIn != nil && a.cluster.Login != nil {
		user = a.cluster.Login.User
	}

	line := new(manage.Command).Add("curl", "-X", q.Method).AddIf(user != "", "-u", user)
	body, _ := json.Marshal(q.Body) // a compatibility level can always be encoded
	return line.AddIf(q.Body != nil, "--json", string(body)).Add(a.ClientURLs()[0] + q.Path).String()
}
