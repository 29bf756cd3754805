package registry

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// versionProperty is the metadata property that holds the version number. It lets clients register equal schemas as
// different versions.
const versionProperty = "confluent:version"

// schemaRequest is the body of a registration, a lookup or a compatibility test.
type schemaRequest struct {
	store.Content
	// Version is 0 for any, latest for the latest or the next, and otherwise exact. ID is positive only in an import.
	Version int32 `json:"version"`
	ID      int32 `json:"id"`

	TagsToAdd     []struct{} `json:"schemaTagsToAdd"`
	TagsToRemove  []struct{} `json:"schemaTagsToRemove"`
	PropagateTags bool       `json:"propagateSchemaTags"`

	// source and parsed are the last result of parsing, because a request may be evaluated several times.
	source schema.Source
	parsed *schema.Schema
}

// schemaRequest decodes and validates the body of the request, and fills in its defaults.
func (c *call) schemaRequest() (*schemaRequest, error) {
	req := &schemaRequest{}
	if err := c.decode(req); err != nil {
		return nil, err
	}

	if len(req.TagsToAdd)+len(req.TagsToRemove) > 0 || req.PropagateTags {
		return nil, fail(codeInvalidSchema, "Editing inline tags is not supported: put the tags in the schema or its metadata.")
	}
	if req.Version < latest {
		return nil, fail(codeInvalidVersion, "The specified version '%d' is not a valid version id.", req.Version)
	}

	req.Type, req.Metadata = cmp.Or(req.Type, schema.Avro), req.Metadata.Merge(nil) // Merge sorts the sets
	config := c.effectiveConfig(c.store.ResolveAlias(store.Qualify(c.context, c.params[0])))
	return req, completeRuleSet(req.RuleSet, !isOff(config.ValidateRules))
}

// candidate is a schema from a request, prepared for one subject.
type candidate struct {
	subject string
	config  store.Config
	// content is what would be stored, apart from versionProperty.
	content store.Content
	parsed  *schema.Schema // nil for a stored or imported schema that cannot be parsed
	digests *store.Digests
	// loose is true if schemas are compared in normalized form.
	loose bool
	// dangling is the error for a deleted or lost reference. Such a schema can be found if it is stored, but cannot be added.
	dangling error
}

// prepare resolves a request's references, parses it, and applies what it inherits. If adding is true, the references
// must not be soft-deleted, and an empty text stands for the latest version.
func (c *call) prepare(req *schemaRequest, subject string, adding bool) (*candidate, error) {
	cand := &candidate{subject: subject, config: c.effectiveConfig(subject), content: req.Content}
	importing := c.effectiveMode(subject) == modeImport
	previous := c.find(subject, latest, false)

	if strings.TrimSpace(req.Text) == "" {
		annotatesLatest := adding && !importing && previous != nil && (req.Metadata != nil || req.RuleSet != nil)
		if !annotatesLatest {
			return nil, fail(codeInvalidSchema, "Empty schema")
		}
		cand.content.Type, cand.content.Text, cand.content.References = previous.Type, previous.Text(), previous.References
	}

	normalize := c.flag("normalize") || isOn(cand.config.Normalize)
	// A serialized descriptor has qualified type names where the text may not, so only the normalized forms can be equal.
	serialized := isSerialized(&cand.content)
	cand.loose = !importing && (normalize || serialized)
	if err := c.parseCandidate(req, cand, adding, importing); err != nil {
		return nil, err
	}

	switch {
	case cand.parsed == nil: // the text cannot be parsed, so it is stored as it was sent
	case importing && cand.content.Type == schema.Protobuf && !serialized:
		// The text is kept, and with it the GUID, however the exporting registry formats Protobuf.
	case normalize && !importing:
		cand.content.Text = cand.parsed.Normalized()
	default:
		cand.content.Text = cand.parsed.Canonical()
	}
	if !importing && cand.parsed != nil && cand.parsed.CountsMapEntries() {
		cand.content.Text += countedNote
	}

	if !importing {
		cand.inherit(previous)
	}
	return cand, nil
}

// parseCandidate sets the parsed form and the digests of a candidate.
func (c *call) parseCandidate(req *schemaRequest, cand *candidate, adding, importing bool) error {
	onlyLive := adding && !importing && !isOff(cand.config.ValidateNewSchemas)
	source, err := c.resolveSource(cand, onlyLive)
	if hasCode(err, codeInvalidSchema) { // a stored schema may have lost a reference
		cand.dangling = cmp.Or(cand.dangling, err)
		if adding && c.parseCandidate(req, cand, false, importing) == nil && c.isStored(cand) { // it is only soft-deleted
			return nil
		}
		cand.parsed = nil
		cand.digests = textDigests(&cand.content)
		if c.isStored(cand) {
			return nil
		}
	}
	if err != nil {
		return err
	}

	// The texts differ if the request has none, and so stands for the latest version, which this client need not have written.
	source.SkipMapEntries = !importing && req.Text == source.Text && c.skipsMapEntries(&cand.content)
	alreadyParsed := req.parsed != nil && source.Type == req.source.Type && source.Text == req.source.Text &&
		source.SkipMapEntries == req.source.SkipMapEntries && slices.Equal(source.Dependencies, req.source.Dependencies)
	if !alreadyParsed {
		if req.parsed, err = parse(c.ctx, source); hasCode(err, codeInvalidSchema) {
			return c.acceptInvalid(cand, source, importing, err)
		} else if err != nil {
			return err
		}
		req.source = source
	}

	cand.parsed, cand.digests = req.parsed, digestsOf(req.parsed)
	return nil
}

// resolveSource pins the candidate's references to the latest version where they ask for that, and collects their texts.
func (c *call) resolveSource(cand *candidate, onlyLive bool) (schema.Source, error) {
	cand.content.References = slices.Clone(cand.content.References)
	for i, ref := range cand.content.References {
		if ref.Name == "" || ref.Subject == "" {
			return schema.Source{}, fail(codeInvalidSchema, "Invalid schema: a reference needs a name, a subject and a version")
		}
		subject := store.Qualify(store.ContextOf(cand.subject), ref.Subject)
		if err := c.require(auth.Describe, subject); err != nil {
			return schema.Source{}, err
		}
		v := c.find(subject, ref.Version, !onlyLive)
		if v == nil {
			return schema.Source{}, referenceNotFound(subject, ref.Version)
		}
		cand.content.References[i].Version = v.Number
	}

	r := resolver{store: c.store, check: func(subject string) error { return c.require(auth.Describe, subject) }}
	err := r.resolve(cand.subject, cand.content.References)
	return schema.Source{Type: cand.content.Type, Text: cand.content.Text, Dependencies: r.dependencies}, err
}

// inherit takes missing metadata and rules from the previous version, and applies the configured defaults and overrides.
func (k *candidate) inherit(previous *store.Version) {
	metadata, rules := k.content.Metadata, k.content.RuleSet
	if previous != nil {
		metadata, rules = cmp.Or(metadata, previous.Metadata()), cmp.Or(rules, previous.RuleSet())
	}
	k.content.Metadata = k.config.DefaultMetadata.Merge(metadata).Merge(k.config.OverrideMetadata)
	k.content.RuleSet = k.config.DefaultRuleSet.Merge(rules).Merge(k.config.OverrideRuleSet)
}

// findExisting returns the highest of versions that is the requested schema, or nil. If literal is true, a version also matches
// with just the request's own metadata and rules. A version with exactly those is preferred, and then one that differs from them
// only in versionProperty.
func (c *call) findExisting(req *schemaRequest, cand *candidate, versions []*store.Version, literal bool) (*store.Version, error) {
	annotated := slices.ContainsFunc(versions, (*store.Version).Annotated)
	var renumbered, highest *store.Version
	pinned := req.Metadata.Property(versionProperty)
	annotatedAs := func(v *store.Version, content *store.Content) bool {
		return v.RuleSet().Equal(content.RuleSet) &&
			v.Metadata().WithProperty(versionProperty, "").Equal(content.Metadata.WithProperty(versionProperty, ""))
	}

	for _, v := range slices.Backward(versions) {
		if err := c.ctx.Err(); err != nil {
			return nil, err
		}

		if v.Type != cand.content.Type {
			continue
		}
		if len(cand.content.References) > 0 && !sameReferences(v.References, cand.content.References, cand.loose) {
			continue
		}
		if pinned != "" && pinned != cmp.Or(v.Metadata().Property(versionProperty), strconv.Itoa(int(v.Number))) {
			continue
		}

		digests, err := c.digests(c.ctx, v)
		if err != nil {
			return nil, err
		}

		if !cand.matches(digests) {
			continue
		}
		sameAnnotations := annotatedAs(v, &cand.content) || (literal && annotatedAs(v, &req.Content))
		if !sameAnnotations || c.isShadowed(v, digests) {
			continue
		}

		if !annotated || (identical(v.Metadata(), req.Metadata) && identical(v.RuleSet(), req.RuleSet)) {
			return v, nil
		}
		if v.Metadata().Property(versionProperty) != pinned && annotatedAs(v, &req.Content) && identical(v.RuleSet(), req.RuleSet) {
			renumbered = cmp.Or(renumbered, v)
		}
		highest = cmp.Or(highest, v)
	}
	return cmp.Or(renumbered, highest), nil
}

// identical is like Equal, but tells empty metadata or rules from missing ones, which stand for those of the latest version.
func identical[T interface {
	comparable
	Equal(T) bool
}](a, b T) bool {
	var missing T
	return a.Equal(b) && (a == missing) == (b == missing)
}

// isShadowed reports whether a version's ID resolves to another schema, which only a second registry on the same topic
// can cause. Such an ID must not be returned to a serializer.
func (c *call) isShadowed(v *store.Version, own *store.Digests) bool {
	others := c.store.ByID(store.ContextOf(v.Subject), v.ID)
	if len(others) == 0 || others[0].GUID == v.GUID {
		return false
	}
	first, err := c.digests(c.ctx, others[0])
	return err != nil || first.Canonical != own.Canonical || first.Imported != own.Imported
}

func sameReferences(a, b []store.Reference, anyOrder bool) bool {
	if anyOrder {
		byName := func(x, y store.Reference) int { return strings.Compare(x.Name, y.Name) }
		a, b = slices.SortedFunc(slices.Values(a), byName), slices.SortedFunc(slices.Values(b), byName)
	}
	return slices.Equal(a, b)
}

// findSchema looks up a schema under a subject by its content.
func (c *call) findSchema() (any, error) {
	subject, err := c.subject(auth.Describe)
	if err != nil {
		return nil, err
	}

	req, err := c.schemaRequest()
	if err != nil {
		return nil, err
	}

	var invalid error
	for i, other := range c.searchPath(subject) {
		cand, err := c.prepare(req, other, false)
		if hasCode(err, codeInvalidSchema) { // its references may exist in another context
			if i == 0 {
				invalid = err
			}
			continue
		} else if err != nil {
			return nil, err
		}

		if v, err := c.findExisting(req, cand, filterDeleted(c.store.Versions(other), c.flag("deleted")), true); err != nil {
			return nil, err
		} else if v != nil {
			return c.render(v, versionFields{subject: true, id: true})
		}
	}

	return nil, cmp.Or(invalid, c.notFound(subject, c.flag("deleted"), fail(codeSchemaNotFound, "Schema not found")))
}

// prepareRegistration prepares a registration, and returns the version that makes it unnecessary, if there is one.
func (c *call) prepareRegistration(req *schemaRequest) (*candidate, *store.Version, error) {
	subject, err := c.subject(auth.Write)
	if err != nil {
		return nil, nil, err
	}
	if err := checkName(subject); err != nil {
		return nil, nil, err
	}

	cand, err := c.prepare(req, subject, true)
	if err != nil {
		return nil, nil, err
	}

	versions := filterDeleted(c.store.Versions(subject), false)
	if req.Version != 0 {
		versions = nil
		// A version number without an ID asks for a new version, so that one of two competing writers fails.
		if v := c.find(subject, req.Version, false); v != nil && (req.Version == latest || req.ID > 0) {
			versions = []*store.Version{v}
		}
	}
	if req.ID > 0 {
		versions = slices.DeleteFunc(slices.Clone(versions), func(v *store.Version) bool { return v.ID != req.ID })
	}

	config := &cand.config
	literal := config.DefaultMetadata == nil && config.OverrideMetadata == nil && config.DefaultRuleSet == nil && config.OverrideRuleSet == nil
	v, err := c.findExisting(req, cand, versions, literal)
	return cand, v, err
}

// register returns the version that has the requested schema, which it adds if necessary.
func (c *call) register() (any, error) {
	// Serializers register their schema at every start, which needs neither the writer nor a writable topic.
	var version *store.Version
	err := c.read(true, func() error {
		req, err := c.schemaRequest()
		if err == nil {
			_, version, err = c.prepareRegistration(req)
		}
		return err
	})

	if err == nil && version == nil {
		err = withSlot(c.ctx, c.writers, c.client(), func() (err error) {
			version, err = c.registerNew()
			return err
		})
	}
	if err != nil {
		return nil, err
	}

	return c.render(version, versionFields{subject: true, id: true})
}

// registerNew adds the requested version, unless another request has done so. The caller holds the user's writer slot.
func (c *call) registerNew() (version *store.Version, err error) {
	req, err := c.schemaRequest() // again, so that requests hold only their body while they wait for the slot
	if err != nil {
		return nil, err
	}

	if err := c.compute(func() error { return c.precompute(req) }); err != nil {
		return nil, err
	}

	var cand *candidate
	var number int32
	err = c.write(func() (records store.Records, err error) {
		if cand, version, err = c.prepareRegistration(req); err != nil || version != nil {
			return nil, err
		}
		records, number, err = c.add(req, cand)
		return records, err
	})

	// Unless the version existed, the write has added it, and has been applied by now.
	if err == nil && version == nil {
		if version = c.store.Version(cand.subject, number); version == nil {
			err = versionNotFound(number) // it has already been deleted again
		}
	}
	return version, err
}

// precompute parses and compares a new schema ahead of time, so that other users do not wait for that behind the topic's only writer.
func (c *call) precompute(req *schemaRequest) error {
	c.compared = map[comparison][]string{}
	cand, version, err := c.prepareRegistration(req)
	if err == nil && version == nil && !c.flag("force") && c.effectiveMode(cand.subject) == modeReadWrite {
		_, _ = c.incompatibilities(cand, filterDeleted(c.store.Versions(cand.subject), false)) // the writer reaches the verdict
	}

	return cmp.Or(err, c.ctx.Err())
}

// add returns the records that add a candidate to its subject, and its version number.
func (c *call) add(req *schemaRequest, cand *candidate) (records store.Records, number int32, err error) {
	if err := c.checkWritable(cand.subject); err != nil {
		return nil, 0, err
	}

	all := c.store.Versions(cand.subject)
	importing := c.effectiveMode(cand.subject) == modeImport
	number = 1
	if len(all) > 0 {
		number = all[len(all)-1].Number + 1
	}
	// If a version was lost, giving its number to another schema would change the meaning of those that reference it.
	for !importing && len(c.store.Referrers(&store.Version{Subject: cand.subject, Number: number})) > 0 {
		number++
	}

	id := req.ID
	switch {
	case importing && id <= 0:
		return nil, 0, notInMode(cand.subject, "not in read-write")
	case !importing && id > 0:
		return nil, 0, notInMode(cand.subject, "not in import")
	case importing:
		if req.Version > 0 {
			number = req.Version
		}
		err = c.checkImport(cand, number, id)
	case req.Version > 0 && req.Version != number:
		return nil, 0, fail(codeInvalidSchema, "Version is not one more than previous version")
	case cand.dangling != nil:
		return nil, 0, cand.dangling
	default:
		if req.Version != 0 || cand.content.Metadata.Property(versionProperty) != "" {
			cand.content.Metadata = cand.content.Metadata.WithProperty(versionProperty, strconv.Itoa(int(number)))
		}
		err = c.checkCompatible(cand, filterDeleted(all, false))
	}
	if err != nil {
		return nil, 0, err
	}
	if number < 1 { // it has overflowed
		return nil, 0, fail(codeNotPermitted, "Subject %s has used up its version numbers.", cand.subject)
	}

	// The size is checked first, so that a rejected schema does not use up an ID.
	if err := c.checkSize(cand.subject, store.OwnedBy(c.owner(), c.store.Register(cand.subject, number, id, cand.content))); err != nil {
		return nil, 0, err
	}
	if id, err = c.assignID(req, cand); err != nil {
		return nil, 0, err
	}

	records = store.OwnedBy(c.owner(), c.store.Register(cand.subject, number, id, cand.content))
	for _, v := range all {
		// As in Confluent's registry, the new version replaces a soft-deleted one of the same schema.
		if !importing && v.Deleted && v.ID == id && len(c.store.Referrers(v)) == 0 {
			records = append(records, c.store.Remove(v)...)
		}
	}

	return records, number, nil
}

// checkImport returns an error if importing the candidate would change the meaning of an ID or a version.
func (c *call) checkImport(cand *candidate, number, id int32) error {
	context := store.ContextOf(cand.subject)
	if v := c.store.Version(cand.subject, number); v == nil {
		if err := c.checkReferrers(&store.Version{Subject: cand.subject, Number: number, ID: id}); err != nil {
			return err
		}
	} else if v.ID != id {
		return fail(codeNotPermitted, "Version %d of subject %s already exists with id %d.", number, cand.subject, v.ID)
	}

	others := c.store.ByID(context, id)
	if len(others) == 0 {
		if c.store.RetiredForOther(context, id, cand.content.GUID()) {
			return fail(codeNotPermitted, "Id %d in context %s belonged to another schema, which was permanently deleted. Records may still "+
				"refer to it, so it cannot be reused; import into another context.", id, context)
		}
		return nil
	}

	digests, err := c.digests(c.ctx, others[0])
	if err != nil {
		return err
	}

	// The same schema may be formatted differently, and an ID must have only one text.
	if digests.Canonical == cand.digests.Canonical {
		cand.content.Text = others[0].Text()
	}
	if !others[0].Content().Equal(&cand.content) {
		return fail(codeNotPermitted, "Overwrite new schema with id %d in context %s is not permitted.", id, context)
	}
	return nil
}
