package registry

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// The routes under /schemas.

// versionFields selects the fields of a version in a response.
type versionFields struct {
	subject, id bool
	// literal replaces the stored text, and references the stored references.
	literal    string
	references []store.Reference
	// extra is a list of further members, each with a leading comma.
	extra string
}

// appendVersion appends the JSON of a version. It is written by hand so that the stored text is not escaped again.
func appendVersion(b []byte, version *store.Version, fields versionFields) []byte {
	b = append(slices.Grow(b, len(version.Literal)+len(version.Subject)+200), '{')
	if fields.subject {
		b = store.AppendString(append(b, `"subject":`...), version.Subject)
		b = append(strconv.AppendInt(append(b, `,"version":`...), int64(version.Number), 10), ',')
	}
	if fields.id {
		b = append(strconv.AppendInt(append(b, `"id":`...), int64(version.ID), 10), ',')
	}

	b = version.GUID.Append(append(b, `"guid":"`...))
	b = store.AppendString(append(b, `","schemaType":`...), string(version.Type))

	if fields.references == nil {
		fields.references = version.References
	}
	if len(fields.references) > 0 {
		b = append(append(b, `,"references":`...), store.Marshal(fields.references)...)
	}
	if metadata := version.Metadata(); metadata != nil {
		b = append(append(b, `,"metadata":`...), store.Marshal(metadata)...)
	}
	if rules := version.RuleSet(); rules != nil {
		b = append(append(b, `,"ruleSet":`...), store.Marshal(rules)...)
	}

	b = append(append(b, `,"schema":`...), cmp.Or(fields.literal, version.Literal)...)
	b = strconv.AppendInt(append(b, `,"ts":`...), version.Timestamp, 10)
	b = strconv.AppendBool(append(b, `,"deleted":`...), version.Deleted)

	return append(append(b, fields.extra...), '}')
}

// render returns a version as the parameters format and referenceFormat ask.
func (c *call) render(version *store.Version, fields versionFields) (any, error) {
	if c.query.Get("format") != "" {
		text, err := c.formatted(version)
		if err != nil {
			return nil, err
		}
		fields.literal = string(store.Marshal(text))
	}

	if strings.EqualFold(c.query.Get("referenceFormat"), "qualified") {
		for _, r := range version.References {
			r.Subject = store.Qualify(store.ContextOf(version.Subject), r.Subject)
			fields.references = append(fields.references, r)
		}
	}

	return rawBody(appendVersion(nil, version, fields)), nil
}

// formatted returns the text of a version in the requested format. As in Confluent's registry, a format that does not
// apply to the schema's type is ignored.
func (c *call) formatted(version *store.Version) (string, error) {
	format := c.query.Get("format")
	serialized := version.Type == schema.Protobuf && format == "serialized"
	plain := version.Type == schema.Protobuf && format == "ignore_extensions"
	resolved := version.Type == schema.Avro && format == "resolved" && len(version.References) > 0
	if !serialized && !resolved && !plain {
		return version.Text(), nil
	}

	if version.Type == schema.Avro { // the other formats do not include the referenced schemas
		if err := c.checkReferencesVisible(version); err != nil {
			return "", err
		}
	}

	parsed, err := c.parseVersion(c.ctx, version)
	if hasCode(err, codeInvalidSchema) && c.r.Method == http.MethodPost {
		return version.Text(), nil // a registration or a lookup must still return the ID
	} else if err != nil {
		return "", err
	}

	if serialized {
		return c.serialized(version, parsed), nil
	}
	if plain {
		return parsed.WithoutExtensions()
	}
	return parsed.Resolved(), nil
}

// versionsOfID returns the versions that have the ID in the path and that the user may read. The parameter subject
// selects the context; a version under that subject comes first.
func (c *call) versionsOfID() ([]*store.Version, error) {
	id, err := strconv.ParseInt(c.params[0], 10, 32)
	if err != nil {
		return nil, statusError(http.StatusNotFound)
	}

	subject := c.store.ResolveAlias(store.Qualify(c.context, c.query.Get("subject")))
	context, name := store.Split(subject)
	versions := c.store.ByID(context, int32(id))
	if name != "" {
		contexts := []string{context}
		if context == store.DefaultContext {
			contexts = c.store.Contexts() // an unqualified subject is looked up in every context
		}
		for _, other := range contexts {
			found, wanted := c.store.ByID(other, int32(id)), store.Join(other, name)
			if i := slices.IndexFunc(found, func(v *store.Version) bool { return v.Subject == wanted }); i >= 0 {
				versions = slices.Concat(found[i:i+1], found[:i], found[i+1:])
				break
			}
		}
	}

	return c.visible(versions)
}

// visible returns the versions that the user may read, or an error if there are none.
func (c *call) visible(versions []*store.Version) ([]*store.Version, error) {
	if len(versions) == 0 {
		return nil, fail(codeSchemaNotFound, "Schema %s not found", limit.Truncate(c.params[0], 100))
	}
	if c.isUnrestricted() {
		return versions, nil
	}

	allowed := slices.DeleteFunc(slices.Clone(versions), func(v *store.Version) bool { return !c.canSee(v.Subject) })
	if len(allowed) == 0 {
		return nil, c.denyID(versions[0])
	}
	return allowed, nil
}

func (c *call) getByID() (any, error) {
	versions, err := c.versionsOfID()
	if err != nil {
		return nil, err
	}

	fields := versionFields{subject: c.query.Has("subject")}
	if c.flag("fetchMaxId") {
		fields.extra = `,"maxId":` + strconv.Itoa(int(c.store.MaxID(store.ContextOf(versions[0].Subject))))
	}
	return c.render(versions[0], fields)
}

func (c *call) getTextByID() (any, error) {
	versions, err := c.versionsOfID()
	if err != nil {
		return nil, err
	}
	text, err := c.formatted(versions[0])
	return rawBody(text), err
}

// usesOfID returns the versions of the ID in the path in order, without soft-deleted ones unless they are requested.
func (c *call) usesOfID() ([]*store.Version, error) {
	versions, err := c.versionsOfID()
	versions = slices.Clone(filterDeleted(versions, c.flag("deleted")))
	slices.SortFunc(versions, func(a, b *store.Version) int {
		return cmp.Or(strings.Compare(a.Subject, b.Subject), cmp.Compare(a.Number, b.Number))
	})
	return versions, err
}

func (c *call) listSubjectsOfID() (any, error) {
	versions, err := c.usesOfID()
	var subjects []string
	for _, v := range versions {
		subjects = append(subjects, v.Subject)
	}
	return page(c, slices.Compact(subjects)), err
}

func (c *call) listVersionsOfID() (any, error) {
	type subjectVersion struct {
		Subject string `json:"subject"`
		Version int32  `json:"version"`
	}
	versions, err := c.usesOfID()
	var uses []subjectVersion
	for _, v := range versions {
		uses = append(uses, subjectVersion{v.Subject, v.Number})
	}
	return page(c, uses), err
}

// versionsOfGUID returns the versions in all contexts that have the GUID in the path.
func (c *call) versionsOfGUID() (found []*store.Version) {
	guid, ok := store.ParseGUID(c.params[0])
	if !ok {
		return nil
	}

	for _, context := range c.store.Contexts() {
		for _, id := range c.store.IDs(context, guid) {
			found = append(found, c.store.ByID(context, id)...)
		}
	}
	return slices.DeleteFunc(found, func(v *store.Version) bool { return v.GUID != guid })
}

func (c *call) getByGUID() (any, error) {
	versions, err := c.visible(c.versionsOfGUID())
	if err != nil {
		return nil, err
	}
	return c.render(versions[0], versionFields{})
}

func (c *call) listIDsOfGUID() (any, error) {
	type contextID struct {
		Context string `json:"context"`
		ID      int32  `json:"id"`
	}

	ids := []contextID{}
	for _, v := range c.versionsOfGUID() {
		if c.canSee(v.Subject) {
			ids = append(ids, contextID{store.ContextOf(v.Subject), v.ID})
		}
	}
	return slices.Compact(ids), nil
}

// subjectPrefix returns a filter for the parameter subjectPrefix. A prefix without a context matches only the default
// context. Without the parameter, the filter matches the context fallback.
func (c *call) subjectPrefix(fallback string) func(subject string) bool {
	prefix := store.Qualify(c.context, c.query.Get("subjectPrefix"))
	context, start := store.Split(prefix)
	if !c.query.Has("subjectPrefix") && !c.prefixed {
		context = fallback
	}
	return func(subject string) bool {
		own, name := store.Split(subject)
		return (context == store.AnyContext || context == own) && strings.HasPrefix(name, start)
	}
}

func (c *call) listSchemas() (any, error) {
	matches := c.subjectPrefix(store.DefaultContext)
	ruleType := c.query.Get("ruleType")
	aliases := map[string][]string{}
	if c.flag("aliases") {
		aliases = c.store.Aliases()
		for target := range maps.Keys(aliases) {
			aliases[target] = slices.DeleteFunc(aliases[target], func(alias string) bool { return !matches(alias) || !c.canSee(alias) })
		}
	}

	var found []*store.Version
	for _, subject := range c.store.Subjects() {
		if (!matches(subject) && len(aliases[subject]) == 0) || !c.canSee(subject) {
			continue
		}
		versions := filterDeleted(c.store.Versions(subject), c.flag("deleted"))
		if c.flag("latestOnly") && len(versions) > 0 {
			versions = versions[len(versions)-1:]
		}
		for _, v := range versions {
			if ruleType == "" || slices.ContainsFunc(v.RuleSet().All(), func(r store.Rule) bool { return r.Type == ruleType }) {
				found = append(found, v)
			}
		}
	}

	return jsonArray(func(yield func([]byte) bool) {
		var b []byte
		for _, v := range page(c, found) {
			fields := versionFields{subject: true, id: true}
			if names := aliases[v.Subject]; len(names) > 0 {
				fields.extra = `,"aliases":` + string(store.Marshal(names))
			}
			if b = appendVersion(b[:0], v, fields); !yield(b) {
				return
			}
		}
	}), nil
}
