package tables

import (
	"context"
	"errors"
	"net/http"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/config"
)

// errForeignSchema becomes part of a row, so it must not name the schema's subjects.
var errForeignSchema = errors.New("it is registered neither under the topic's subjects nor under one in tables.shared.subjects")

var errNoRegistry = errors.New("no schema registry is configured")

// subjectAccess says from which subjects a table may take schemas.
type subjectAccess int

const (
	// noSubjects allows no schema, and no request: there is no client, because the writer has no registry or subjectsOf failed.
	noSubjects subjectAccess = iota
	// listedSubjects allows the schemas that are registered under a subject that matches subjects.listed.
	listedSubjects
	// allSubjects allows any schema that the writer can read. It applies to the values on a cluster that is not secured.
	allSubjects
)

// subjects is the part of a registry that one table may use. A producer can name any ID, and the writer's own permissions cover the
// schemas of all its tables. The zero value allows nothing.
type subjects struct {
	*schemaclient.Client
	access subjectAccess
	own    string   // the topic's subject for values, or for keys
	listed []string // patterns for config.MatchesTopic, in the order of preference
	shared bool     // tables.shared.subjects is set
	// allowAliases lets a reference lead through an alias. That is unsafe on a secured cluster, because the owner of a referenced
	// subject can turn it into an alias after the registry has authorized the reference.
	allowAliases bool
}

// subjectsOf returns what a table may use for its values or its keys. That is noSubjects if there is no registry, and after an error.
func (w *Writer) subjectsOf(ctx context.Context, topic string, forKeys bool) (subjects, error) {
	client, err := w.o.Registry()
	if err != nil {
		return subjects{}, err
	}
	if client == nil {
		return subjects{access: noSubjects}, nil
	}
	secured, err := w.o.Secured(ctx, w.client)
	if err != nil {
		return subjects{}, err
	}

	s := subjects{Client: client, own: schema.TopicSubject(topic, forKeys), shared: len(w.o.SharedSubjects) > 0, allowAliases: !secured}
	// Keys are restricted on any cluster, because a binary number can look like any ID.
	if secured || forKeys {
		s.access = listedSubjects
		s.listed = append([]string{s.own, schema.TopicSubject(topic, true)}, w.o.SharedSubjects...)
	} else {
		s.access = allSubjects
		s.listed = []string{s.own, "*"}
	}
	return s, nil
}

// definition returns the schema with an ID or a GUID if s.access allows it. Otherwise, the error is errForeignSchema or errNoRegistry.
func (s *subjects) definition(ctx context.Context, id schema.ID) (schemaclient.Definition, error) {
	switch s.access {
	case allSubjects:
		return s.Definition(ctx, id, s.own)
	case listedSubjects:
		return s.listedDefinition(ctx, id)
	}
	return schemaclient.Definition{}, errNoRegistry
}

// listedDefinition is definition for listedSubjects. The result names the first of the listed subjects that has the schema.
func (s *subjects) listedDefinition(ctx context.Context, id schema.ID) (found schemaclient.Definition, err error) {
	if !id.IsGUID() {
		found, err = s.listedDefinitionIn(ctx, id, s.own)
		if schemaclient.IsNotFound(err) { // the record may use another subject name strategy
			return s.listedDefinitionIn(ctx, id, "")
		}
		return found, err
	}

	ids, err := s.SchemaIDsByGUID(ctx, id.String())
	if err == nil && len(ids) == 0 { // the list omits what the writer may not read, but this request fails with the reason
		_, err = s.Definition(ctx, id, s.own)
	}
	if err != nil {
		return found, err
	}

	for _, in := range ids {
		found, err = s.listedDefinitionIn(ctx, schema.ID{Number: int32(in.ID)}, ":"+in.Context+":")
		if !isAbsent(err) {
			return found, err
		}
	}
	return found, errForeignSchema
}

// listedDefinitionIn is listedDefinition for a numeric ID in the context that scope selects, which is a subject or a context.
func (s *subjects) listedDefinitionIn(ctx context.Context, id schema.ID, scope string) (found schemaclient.Definition, err error) {
	path := "/schemas/ids/" + id.String()
	uses, err := schemaclient.List[sr.SubjectVersion](ctx, s.Client, path+"/versions", sr.Subject(scope), sr.ShowDeleted)
	if err != nil {
		return found, err
	}

	for _, pattern := range s.listed {
		for _, use := range uses {
			if config.MatchesTopic([]string{pattern}, use.Subject) {
				// Each context has its own IDs. Asking by subject could select another than the one that was checked, through an alias.
				prefix, _ := schemaclient.SplitContext(use.Subject)
				err = s.Do(sr.WithParams(ctx, sr.Subject(prefix)), http.MethodGet, path, nil, &found)
				found.ID, found.Subject = id.Number, use.Subject
				return found, err
			}
		}
	}
	return found, errForeignSchema
}

// canLookUp reports whether the registry responds about the topic's latest schema or, if it has none, about the unused ID 0.
func (s *subjects) canLookUp(ctx context.Context) bool {
	latest, err := s.Version(ctx, s.own, schemaclient.Latest)
	if err == nil || isAbsent(err) {
		_, err = s.definition(ctx, schema.ID{Number: latest.ID})
	}
	return err == nil || isAbsent(err)
}

func isAbsent(err error) bool {
	return schemaclient.IsNotFound(err) || errors.Is(err, errForeignSchema)
}

// isRejection reports whether an error may concern only the requested ID, or else the writer's access to all of them.
func isRejection(err error) bool {
	response, ok := errors.AsType[*sr.ResponseError](err)
	return ok && response.StatusCode < http.StatusInternalServerError && !schemaclient.IsOutage(err) && !isAbsent(err)
}
