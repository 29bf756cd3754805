package registry

import (
	"crypto/sha256"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

// This file decides whether a request's schema is a stored one. The two then share an ID, so every record must decode
// identically under both.

func digestsOf(parsed *schema.Schema) *store.Digests {
	d := &store.Digests{Canonical: sha256.Sum256([]byte(parsed.Canonical())), Imported: sha256.Sum256([]byte(parsed.Imported()))}
	d.Normalized = d.Imported
	if parsed.Type() != schema.Avro {
		d.Normalized = sha256.Sum256([]byte(parsed.Normalized()))
	}
	return d
}

// textDigests returns the digests of a schema that cannot be parsed, which equals only the same text with the same references.
func textDigests(content *store.Content) *store.Digests {
	text := sha256.Sum256([]byte(schema.Unformatted(content.Type, content.Text)))
	references := append([]store.Reference{}, content.References...)
	return &store.Digests{Canonical: text, Normalized: text, Imported: sha256.Sum256(store.Marshal(references))}
}

// matches reports whether the candidate is the schema that has the digests d.
func (k *candidate) matches(d *store.Digests) bool {
	// As in Confluent's registry, a JSON Schema is found without its references, which do not affect decoding.
	ignoresReferences := k.content.Type == schema.JSON && len(k.content.References) == 0
	if d.Imported != k.digests.Imported && !ignoresReferences {
		return false
	}

	// For Avro, neither the order of properties and aliases nor the inlining of references ever matters.
	compareNormalized := k.loose || k.content.Type == schema.Avro
	return d.Canonical == k.digests.Canonical || (compareNormalized && d.Normalized == k.digests.Normalized)
}

// isStored reports whether the candidate's subject already has its schema.
func (c *call) isStored(cand *candidate) bool {
	return slices.ContainsFunc(c.store.Versions(cand.subject), func(v *store.Version) bool {
		d, err := c.digests(c.ctx, v)
		return err == nil && v.Type == cand.content.Type && cand.matches(d)
	})
}

// acceptInvalid is called for a candidate that is not valid as a new schema. Other registries accept more, so it returns nil if
// the schema is being imported or is already stored, as its producers go on registering it after a takeover. It also accepts a schema
// that can be parsed leniently, if validateNewSchemas is off or it only keeps a mistake of the latest version. cand.parsed stays nil
// if the schema cannot be parsed.
func (c *call) acceptInvalid(cand *candidate, source schema.Source, importing bool, invalid error) error {
	source.Lenient = true
	var err error
	if cand.parsed, err = parse(c.ctx, source); err == nil {
		cand.digests = digestsOf(cand.parsed)
	} else if hasCode(err, codeInvalidSchema) {
		cand.digests = textDigests(&cand.content)
	} else {
		return err
	}

	knownType := slices.Contains([]schema.Type{schema.Avro, schema.Protobuf, schema.JSON}, source.Type)
	if (importing && knownType) || c.isStored(cand) {
		return nil
	}
	if cand.parsed != nil && isOff(cand.config.ValidateNewSchemas) {
		return nil
	}
	if previous := c.find(cand.subject, latest, false); previous != nil && cand.parsed != nil {
		if old, err := c.parseVersion(c.ctx, previous); err == nil && cand.parsed.InheritsMistakes(old) {
			return nil
		}
	}
	return invalid
}

// Protobuf clients disagree on whether the index of a nested message counts the map entries before it. Python counts
// them, JavaScript does not, and Java does unless it normalizes.

// countedNote ends the stored text of a schema whose producers are known to count map entries. That is not known of the
// schemas that another registry has stored.
const countedNote = "// Message indexes count map entries.\n"

// isClient reports whether the request is from Confluent's client for a language.
func (c *call) isClient(language string) bool {
	return strings.HasPrefix(c.r.Header.Get("Confluent-Client-Version"), language+"/")
}

// isSerialized reports whether the text is a Protobuf descriptor in Base64, which has none of the punctuation of a .proto file.
func isSerialized(content *store.Content) bool {
	return content.Type == schema.Protobuf && !strings.ContainsAny(content.Text, ";{")
}

// skipsMapEntries reports whether the sender of a schema leaves map entries out of its message indexes. Only Java
// writes entries as text. The configuration normalize is irrelevant, because the sender does not know of it.
func (c *call) skipsMapEntries(content *store.Content) bool {
	if isSerialized(content) {
		return c.isClient("javascript") || (c.isClient("java") && c.flag("normalize"))
	}
	return c.flag("normalize") && !strings.HasSuffix(content.Text, countedNote)
}

// serialized returns a descriptor in which the client finds the messages that the version's producers meant.
func (c *call) serialized(v *store.Version, parsed *schema.Schema) string {
	if c.isClient("javascript") && strings.HasSuffix(v.Text(), countedNote) {
		return parsed.SerializedWithPlaceholders()
	}
	return parsed.Serialized()
}
