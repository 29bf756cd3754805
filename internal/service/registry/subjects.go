package registry

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// The routes under /subjects, except registration.

// latest is the version number that stands for the highest version that is not deleted.
const latest = -1

// subject returns the subject in the path, after resolving an alias, if the user may perform op on it.
func (c *call) subject(op auth.Operation) (string, error) {
	requested := store.Qualify(c.context, c.params[0])
	subject := c.store.ResolveAlias(requested)
	if _, name := store.Split(subject); name == "" {
		return "", invalidSubject(requested)
	}
	return subject, c.requireAs(op, subject, requested)
}

func invalidSubject(subject string) error {
	return fail(codeInvalidSubject, "The specified subject '%s' is not a valid.", limit.Truncate(subject, 100))
}

// checkName returns an error if nothing may be stored under a subject or context.
func checkName(scope string) error {
	context, name := store.Split(scope)
	_, inner := store.Split(name)
	nestedContext := inner != name
	malformed := len(scope) > maxSubjectBytes || !utf8.ValidString(scope) || strings.ContainsFunc(scope, unicode.IsControl)
	reservedName := name == "__GLOBAL" || name == "__EMPTY" || name == "*"
	reservedContext := context == store.AnyContext || (context == store.GlobalContext && name != "")
	if nestedContext || malformed || reservedName || reservedContext {
		return invalidSubject(scope)
	}
	return nil
}

// versionNumber returns the version in the path, or latest.
func (c *call) versionNumber() (int32, error) {
	text := strings.TrimSpace(c.params[1])
	if strings.EqualFold(text, "latest") {
		return latest, nil
	}

	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil || (n < 1 && n != latest) {
		return 0, fail(codeInvalidVersion, "The specified version '%s' is not a valid version id. Allowed values are between [1, 2^31-1] "+
			`and the string "latest"`, limit.Truncate(text, 100))
	}
	return int32(n), nil
}

func isDeleted(v *store.Version) bool { return v.Deleted }

// filterDeleted returns versions without the soft-deleted ones, unless keep is true. It does not modify its argument.
func filterDeleted(versions []*store.Version, keep bool) []*store.Version {
	if keep || !slices.ContainsFunc(versions, isDeleted) {
		return versions
	}
	return slices.DeleteFunc(slices.Clone(versions), isDeleted)
}

// find returns a version of a subject, or nil. latest never refers to a soft-deleted version.
func (s *Server) find(subject string, number int32, includeDeleted bool) *store.Version {
	if number != latest {
		if v := s.store.Version(subject, number); v != nil && (includeDeleted || !v.Deleted) {
			return v
		}
		return nil
	}

	for _, v := range slices.Backward(s.store.Versions(subject)) {
		if !v.Deleted {
			return v
		}
	}
	return nil
}

// notFound returns the error for a subject that does not exist, and otherwise the given error.
func (c *call) notFound(subject string, includeDeleted bool, otherwise error) error {
	if len(filterDeleted(c.store.Versions(subject), includeDeleted)) == 0 {
		return subjectNotFound(subject)
	}
	return otherwise
}

// searchPath returns the subject, followed, if it is unqualified, by those of the same name in other contexts that the
// user may read.
func (c *call) searchPath(subject string) []string {
	path := []string{subject}
	if store.ContextOf(subject) == store.DefaultContext {
		for _, context := range c.store.Contexts()[1:] { // the first is the default context
			if other := store.Join(context, subject); len(c.store.Versions(other)) > 0 && c.canSee(other) {
				path = append(path, other)
			}
		}
	}
	return path
}

// pathVersion returns the version that the path names.
func (c *call) pathVersion(includeDeleted bool) (*store.Version, error) {
	subject, err := c.subject(auth.Describe)
	if err != nil {
		return nil, err
	}
	number, err := c.versionNumber()
	if err != nil {
		return nil, err
	}

	for _, candidate := range c.searchPath(subject) {
		if v := c.find(candidate, number, includeDeleted); v != nil {
			return v, nil
		}
	}
	return nil, c.notFound(subject, includeDeleted, versionNotFound(number))
}

func (c *call) listSubjects() (any, error) {
	matches := c.subjectPrefix(store.AnyContext)
	all, onlyDeleted := c.flag("deleted"), c.flag("deletedOnly")
	return page(c, slices.DeleteFunc(c.store.Subjects(), func(subject string) bool {
		deleted := c.find(subject, latest, false) == nil
		wanted := deleted == onlyDeleted || (deleted && all)
		return !matches(subject) || !wanted || !c.canSee(subject)
	})), nil
}

func (c *call) listVersions() (any, error) {
	subject, err := c.subject(auth.Describe)
	if err != nil {
		return nil, err
	}

	all, onlyDeleted, negative := c.flag("deleted"), c.flag("deletedOnly"), c.flag("deletedAsNegative")
	if err := c.notFound(subject, all || onlyDeleted, nil); err != nil {
		return nil, err
	}

	var numbers []int32
	for _, v := range filterDeleted(c.store.Versions(subject), all || onlyDeleted || negative) {
		if negative && v.Deleted {
			numbers = append(numbers, -v.Number)
		} else if negative || v.Deleted || !onlyDeleted {
			numbers = append(numbers, v.Number)
		}
	}
	return page(c, numbers), nil
}

func (c *call) getVersion() (any, error) {
	v, err := c.pathVersion(c.flag("deleted"))
	if err != nil {
		return nil, err
	}
	return c.render(v, versionFields{subject: true, id: true})
}

func (c *call) getVersionText() (any, error) {
	v, err := c.pathVersion(c.flag("deleted"))
	if err != nil {
		return nil, err
	}
	text, err := c.formatted(v)
	return rawBody(text), err
}

func (c *call) listReferrers() (any, error) {
	v, err := c.pathVersion(true)
	if err != nil {
		return nil, err
	}

	var ids []int32
	for _, referrer := range filterDeleted(c.store.Referrers(v), c.flag("deleted")) {
		if c.canSee(referrer.Subject) {
			ids = append(ids, referrer.ID)
		}
	}
	slices.Sort(ids)
	return page(c, slices.Compact(ids)), nil
}

// findByMetadata returns the highest version whose metadata has all the given properties.
func (c *call) findByMetadata() (any, error) {
	subject, err := c.subject(auth.Describe)
	if err != nil {
		return nil, err
	}

	keys, values := c.query["key"], c.query["value"]
	for _, v := range slices.Backward(filterDeleted(c.store.Versions(subject), c.flag("deleted"))) {
		metadata := v.Metadata()
		matches := metadata != nil
		for i := 0; matches && i < min(len(keys), len(values)); i++ {
			value, ok := metadata.Properties[keys[i]]
			matches = ok && value == values[i]
		}
		if matches {
			return c.render(v, versionFields{subject: true, id: true})
		}
	}
	return nil, c.notFound(subject, c.flag("deleted"), fail(codeSchemaNotFound, "Schema not found"))
}

// checkUnreferenced returns an error if one of the versions is referenced by a version for which counts returns true.
func (c *call) checkUnreferenced(versions []*store.Version, counts func(referrer *store.Version) bool) error {
	for _, v := range versions {
		if slices.ContainsFunc(c.store.Referrers(v), counts) {
			return fail(codeReferenceExists, "One or more references exist to the schema {magic=1,keytype=SCHEMA,subject=%s,version=%d}.",
				v.Subject, v.Number)
		}
	}
	return nil
}

// purge returns the records that permanently delete versions of a subject, and its settings if no version remains.
func (c *call) purge(subject string, versions ...*store.Version) store.Records {
	records := c.store.Purge(versions...)
	if len(versions) == len(c.store.Versions(subject)) {
		records = slices.Concat(records, c.store.DeleteConfig(subject), c.store.DeleteMode(subject))
	}
	return records
}

func (c *call) deleteVersion() (any, error) {
	number, err := c.versionNumber()
	if err != nil {
		return nil, err
	}

	permanent := c.flag("permanent")
	var deleted int32
	err = c.update(func() (store.Records, error) {
		subject, err := c.subject(auth.Delete)
		if err != nil {
			return nil, err
		}

		version := c.find(subject, number, true)
		switch {
		case version == nil:
			return nil, c.notFound(subject, true, versionNotFound(number))
		case version.Deleted && !permanent:
			return nil, fail(codeVersionSoftDeleted, "Subject '%s' Version %d was soft deleted.Set permanent=true to delete permanently",
				subject, version.Number)
		case !version.Deleted && permanent:
			return nil, fail(codeVersionNotSoftDeleted, "Subject '%s' Version %d was not deleted first before being permanently deleted",
				subject, version.Number)
		}

		if err := c.checkWritable(subject); err != nil {
			return nil, err
		}
		// A soft-deleted referrer prevents only a permanent deletion, because its ID can still be looked up.
		if err := c.checkUnreferenced([]*store.Version{version}, func(r *store.Version) bool { return permanent || !r.Deleted }); err != nil {
			return nil, err
		}

		deleted = version.Number
		if permanent {
			return c.purge(subject, version), nil
		}
		return c.store.SoftDelete(version), nil
	})
	return deleted, err
}

func (c *call) deleteSubject() (any, error) {
	permanent := c.flag("permanent")
	var deleted []int32
	err := c.update(func() (store.Records, error) {
		subject, err := c.subject(auth.Delete)
		if err != nil {
			return nil, err
		}

		all := c.store.Versions(subject)
		live := filterDeleted(all, false)
		switch {
		case len(all) == 0:
			return nil, subjectNotFound(subject)
		case len(live) == 0 && !permanent:
			return nil, fail(codeSubjectSoftDeleted, "Subject '%s' was soft deleted.Set permanent=true to delete permanently", subject)
		case len(live) > 0 && permanent:
			return nil, fail(codeSubjectNotSoftDeleted, "Subject '%s' was not deleted first before being permanently deleted", subject)
		}

		if err := c.checkWritable(subject); err != nil {
			return nil, err
		}
		affected := filterDeleted(all, permanent)
		// References from within the subject are deleted with it. Other soft-deleted referrers prevent only a permanent deletion.
		counts := func(r *store.Version) bool { return r.Subject != subject && (permanent || !r.Deleted) }
		if err := c.checkUnreferenced(affected, counts); err != nil {
			return nil, err
		}

		deleted = deleted[:0] // this function may be called again
		for _, v := range affected {
			deleted = append(deleted, v.Number)
		}

		if permanent {
			return c.purge(subject, all...), nil
		}
		return c.store.SoftDeleteSubject(all[len(all)-1]), nil
	})
	return deleted, err
}
