package registry

import (
	"cmp"
	"context"
	"sync"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/service/registry/store"
)

const (
	// maxCachedBytes limits the memory of the parsed schemas that are kept. A larger schema is kept alone.
	maxCachedBytes = 48 << 20
	// maxDependencyBytes limits the text of the schemas that one schema references, directly or indirectly.
	maxDependencyBytes = 8 << 20
)

// parsedCache holds the parsed form of stored versions.
type parsedCache struct {
	mu      sync.Mutex
	entries map[*store.Version]parsedEntry
	bytes   int
}

type parsedEntry struct {
	schema *schema.Schema
	bytes  int
}

func (p *parsedCache) get(v *store.Version) *schema.Schema {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.entries[v].schema
}

// put adds an entry, and evicts random others to make room.
func (p *parsedCache) put(version *store.Version, entry parsedEntry) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.entries == nil {
		p.entries = map[*store.Version]parsedEntry{}
	}

	p.bytes += entry.bytes - p.entries[version].bytes
	delete(p.entries, version)

	for other, evicted := range p.entries {
		if p.bytes <= maxCachedBytes {
			break
		}
		p.bytes -= evicted.bytes
		delete(p.entries, other)
	}

	p.entries[version] = entry
}

// resolver collects the transitive closure of a schema's references.
type resolver struct {
	store *store.Store
	// check, if set, is called with each referenced subject before it is looked up.
	check        func(subject string) error
	seen         map[string]bool // by reference name; it also ends cycles, which an imported topic may contain
	dependencies []schema.Dependency
	bytes        int
}

// resolve adds the schemas that the subject parent references to r.dependencies, each after those that it references itself.
func (r *resolver) resolve(parent string, references []store.Reference) error {
	for _, ref := range references {
		if r.seen[ref.Name] {
			continue
		}
		if r.seen == nil {
			r.seen = map[string]bool{}
		}
		r.seen[ref.Name] = true

		subject := store.Qualify(store.ContextOf(parent), ref.Subject)
		if r.check != nil {
			if err := r.check(subject); err != nil {
				return err
			}
		}

		v := r.store.Version(subject, ref.Version)
		if v == nil {
			return referenceNotFound(subject, ref.Version)
		}

		r.bytes += len(v.Literal)
		if len(r.seen) > maxReferences || r.bytes > maxDependencyBytes {
			return fail(codeInvalidSchema, "Invalid schema: it references more than %d schemas or %d bytes", maxReferences, maxDependencyBytes)
		}

		if err := r.resolve(subject, v.References); err != nil {
			return err
		}
		r.dependencies = append(r.dependencies, schema.Dependency{Name: ref.Name, Text: v.Text()})
	}
	return nil
}

func referenceNotFound(subject string, number int32) error {
	return fail(codeInvalidSchema, "Invalid schema: No schema reference found for subject %q and version %d", subject, number)
}

// parse parses a schema unless ctx has ended. An invalid schema is an error with codeInvalidSchema.
func parse(ctx context.Context, source schema.Source) (*schema.Schema, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}

	parsed, invalid := schema.Parse(source)
	if invalid != nil {
		return nil, fail(codeInvalidSchema, "Invalid schema of type %s, details: %s",
			limit.Truncate(string(cmp.Or(source.Type, schema.Avro)), 100), limit.Truncate(invalid.Error(), maxMessageBytes))
	}
	return parsed, nil
}

// parseVersion returns the parsed form of a stored version.
func (s *Server) parseVersion(ctx context.Context, version *store.Version) (*schema.Schema, error) {
	if parsed := s.parsed.get(version); parsed != nil {
		return parsed, nil
	}

	r := resolver{store: s.store}
	if err := r.resolve(version.Subject, version.References); err != nil {
		return nil, err
	}

	parsed, err := parse(ctx, schema.Source{Type: version.Type, Text: version.Text(), Dependencies: r.dependencies, Lenient: true})
	if err != nil {
		return nil, err
	}

	s.parsed.put(version, parsedEntry{parsed, parsed.Size() + version.Size()}) // the key keeps even a deleted version alive
	return parsed, nil
}

// digests returns the hashes by which a stored version is compared with other schemas. The stored text cannot be used,
// because another registry may have formatted it differently.
func (s *Server) digests(ctx context.Context, version *store.Version) (*store.Digests, error) {
	if d := version.Digests.Load(); d != nil {
		return d, nil
	}

	parsed, err := s.parseVersion(ctx, version)
	if hasCode(err, codeInvalidSchema) {
		return textDigests(version.Content()), nil // not kept, because a missing reference may appear
	} else if err != nil {
		return nil, err
	}

	version.Digests.Store(digestsOf(parsed))
	return version.Digests.Load(), nil
}
