package schemaclient

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sr"
	"golang.org/x/sync/singleflight"

	"github.com/brolga-io/brolga/internal/client/schema"
)

// Definition is a schema as the REST API represents it. Which fields are set depends on the route. Unlike
// sr.SubjectSchema, it preserves metadata and rule sets exactly.
type Definition struct {
	Subject    string               `json:"subject,omitempty"`
	Version    int                  `json:"version,omitempty"`
	ID         int32                `json:"id,omitempty"`
	GUID       string               `json:"guid,omitempty"`
	Type       schema.Type          `json:"schemaType,omitempty"` // empty means Avro
	Schema     string               `json:"schema"`
	References []sr.SchemaReference `json:"references,omitempty"`
	Metadata   json.RawMessage      `json:"metadata,omitempty"`
	RuleSet    json.RawMessage      `json:"ruleSet,omitempty"`
	Deleted    bool                 `json:"deleted,omitempty"`
}

// Latest selects the latest version of a subject.
const Latest = -1

const (
	// foundTTL and notFoundTTL limit how long lookups are cached. IDs are never reused, but a registry can be replaced and
	// a permission can be revoked.
	foundTTL    = time.Minute
	notFoundTTL = 5 * time.Second
	// maxCacheBytes limits the memory of the cached schemas. Each entry counts as at least minEntryBytes.
	maxCacheBytes = 32 << 20
	minEntryBytes = 1 << 10
	// maxDependencies and maxDependencyBytes limit the transitive references of one schema.
	maxDependencies    = 1000
	maxDependencyBytes = 16 << 20
)

// Client is a registry client with a cache. The cache is not filtered by permission, so a Client must not be shared by
// users with different credentials. It is safe for concurrent use.
type Client struct {
	*sr.Client
	now func() time.Time

	parsing    *sync.Mutex // held while a schema is parsed; see Options.Parsing
	cacheLimit int         // the limit on cachedBytes
	loading    singleflight.Group

	mu          sync.Mutex
	cache       map[cacheKey]cacheEntry
	cachedBytes int // of the entries that were added since the cache was last cleared
}

type cacheKey struct {
	id      schema.ID
	subject string
}

type cacheEntry struct {
	schema  *schema.Schema
	err     error
	expires time.Time
}

// IsNotFound reports whether err is the registry's response for an unknown subject, version or schema.
func IsNotFound(err error) bool {
	e, ok := errors.AsType[*sr.ResponseError](err)
	return ok && e.StatusCode == http.StatusNotFound && sr.IsNotFoundError(e.ErrorCode)
}

// SubjectPath returns the escaped path of a subject, such as /subjects/orders-value.
func SubjectPath(subject string) string { return "/subjects/" + Escape(subject) }

// Escape encodes a subject as one path segment. It also encodes "." and "..", which would otherwise be resolved.
func Escape(subject string) string {
	if strings.Trim(subject, ".") == "" {
		return strings.Repeat("%2E", len(subject))
	}
	return url.PathEscape(subject)
}

// Version returns a version of a subject, or its Latest version.
func (c *Client) Version(ctx context.Context, subject string, version int) (d Definition, err error) {
	name := strconv.Itoa(version)
	if version == Latest {
		name = "latest"
	}
	err = c.Do(ctx, http.MethodGet, SubjectPath(subject)+"/versions/"+name, nil, &d)
	return d, err
}

// Definition returns the schema with an ID. subject, which may be empty, selects the context to search.
func (c *Client) Definition(ctx context.Context, id schema.ID, subject string) (d Definition, err error) {
	if id.IsGUID() {
		err = c.Do(ctx, http.MethodGet, "/schemas/guids/"+id.String(), nil, &d)
		return d, err
	}

	path := "/schemas/ids/" + id.String()
	err = c.Do(sr.WithParams(ctx, sr.Subject(subject)), http.MethodGet, path, nil, &d)
	if subject != "" && IsNotFound(err) { // the record may use another subject name strategy
		err = c.Do(ctx, http.MethodGet, path, nil, &d)
	}
	d.ID = id.Number
	return d, err
}

// Schema is like Definition, but returns the parsed schema and caches the result, including a rejection. A failure to
// reach the registry is not cached.
func (c *Client) Schema(ctx context.Context, id schema.ID, subject string) (*schema.Schema, error) {
	key := cacheKey{id, subject}
	c.mu.Lock()
	e, ok := c.cache[key]
	c.mu.Unlock()
	if ok && c.now().Before(e.expires) {
		return e.schema, e.err
	}

	// A parsed schema can be large, so concurrent callers share one.
	loaded, err, _ := c.loading.Do(id.String()+" "+subject, func() (any, error) { return c.load(ctx, key) })
	if errors.Is(err, context.Canceled) && ctx.Err() == nil { // another caller has given up
		return c.load(ctx, key)
	}
	return loaded.(*schema.Schema), err
}

// load fetches and parses a schema. It caches the result of parsing, or the registry's rejection. A full cache is emptied.
func (c *Client) load(ctx context.Context, key cacheKey) (*schema.Schema, error) {
	d, err := c.Definition(ctx, key.id, key.subject)
	var source schema.Source
	if err == nil {
		source, err = c.Source(ctx, d)
	}
	response, responded := errors.AsType[*sr.ResponseError](err)
	rejected := responded && response.StatusCode < http.StatusInternalServerError && !IsOutage(err)
	if err != nil && !rejected {
		return nil, err
	}

	entry := cacheEntry{err: err, expires: c.now().Add(notFoundTTL)}
	if err == nil {
		entry.schema, entry.err = c.parseSource(source)
		entry.expires = c.now().Add(foundTTL)
	}

	size := minEntryBytes
	if entry.schema != nil {
		size += entry.schema.Size()
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cachedBytes += size; c.cachedBytes > c.cacheLimit {
		clear(c.cache)
		c.cachedBytes = size
	}
	c.cache[key] = entry
	return entry.schema, entry.err
}

// Parse fetches the references of d, which need not be registered, and parses it.
func (c *Client) Parse(ctx context.Context, d Definition) (*schema.Schema, error) {
	source, err := c.Source(ctx, d)
	if err != nil {
		return nil, err
	}
	return c.parseSource(source)
}

// parseSource parses one schema at a time, because that can take hundreds of times the memory of its text.
func (c *Client) parseSource(source schema.Source) (*schema.Schema, error) {
	c.parsing.Lock()
	defer c.parsing.Unlock()
	return schema.Parse(source)
}

// Source fetches the transitive references of d, including soft-deleted ones. If d has an ID, it is parsed leniently.
func (c *Client) Source(ctx context.Context, d Definition) (schema.Source, error) {
	return c.Resolve(ctx, d, true)
}

// ErrAlias means that a reference leads to another subject than the one that its author was authorized to read.
var ErrAlias = errors.New("one of its references is an alias; remove the alias, or reference its target")

// Resolve is like Source, but returns ErrAlias unless aliases are allowed.
func (c *Client) Resolve(ctx context.Context, d Definition, allowAliases bool) (schema.Source, error) {
	source := schema.Source{Type: cmp.Or(d.Type, schema.Avro), Text: d.Schema, Lenient: d.ID != 0}
	source.Registration.GUID = d.GUID
	ctx = sr.WithParams(ctx, sr.ShowDeleted)
	seen, size := map[string]bool{}, 0

	var visit func(parent Definition) error
	visit = func(parent Definition) error {
		source.Registration.WriteErr = cmp.Or(source.Registration.WriteErr, parent.CheckRules())
		for _, ref := range parent.References {
			if seen[ref.Name] {
				continue
			}
			seen[ref.Name] = true
			if len(seen) > maxDependencies || size > maxDependencyBytes {
				return fmt.Errorf("%w: the schema's references exceed %d schemas or %d MiB", schema.ErrLimit, maxDependencies, maxDependencyBytes>>20)
			}

			subject := Qualify(ref.Subject, parent.Subject)
			child, err := c.Version(ctx, subject, ref.Version)
			if err != nil {
				return fmt.Errorf("failed to fetch reference %s (subject %s, version %d): %w", ref.Name, subject, ref.Version, err)
			}
			// The prefix ":.:" names the default context, which an unqualified subject is in too.
			isAlias := strings.TrimPrefix(cmp.Or(child.Subject, subject), ":.:") != strings.TrimPrefix(subject, ":.:")
			if isAlias && !allowAliases {
				return ErrAlias
			}

			size += len(child.Schema)
			if err := visit(child); err != nil {
				return err
			}
			// A dependency follows its own dependencies, as schema.Source requires.
			source.Dependencies = append(source.Dependencies, schema.Dependency{Name: ref.Name, Text: child.Schema})
		}
		return nil
	}

	err := visit(d)
	return source, err
}

// SplitContext splits a subject such as ":.dev:orders-value" into its context prefix, ":.dev:", and its name. The
// prefix is empty for an unqualified subject.
func SplitContext(subject string) (prefix, name string) {
	if rest, ok := strings.CutPrefix(subject, ":."); ok {
		if _, name, ok := strings.Cut(rest, ":"); ok {
			return subject[:len(subject)-len(name)], name
		}
	}
	return "", subject
}

// Qualify returns the subject that a reference in a schema of the parent subject denotes: an unqualified name is in
// the parent's context.
func Qualify(subject, parent string) string {
	if own, _ := SplitContext(subject); own != "" {
		return subject
	}
	prefix, _ := SplitContext(parent)
	return prefix + subject
}

// Register registers d under a subject, or finds the version that equals it, and returns that version.
func (c *Client) Register(ctx context.Context, subject string, d Definition) (Definition, error) {
	var registered Definition
	if err := c.Do(ctx, http.MethodPost, SubjectPath(subject)+"/versions", d, &registered); err != nil || registered.Version > 0 {
		return registered, err
	}

	found, err := c.Lookup(ctx, subject, d) // older registries return only the ID
	if err != nil {
		return registered, nil // the schema is registered, although its version is unknown
	}
	return found, nil
}

// Lookup returns the version of a subject that equals d.
func (c *Client) Lookup(ctx context.Context, subject string, d Definition) (found Definition, err error) {
	err = c.Do(ctx, http.MethodPost, SubjectPath(subject), d, &found)
	return found, err
}

// SettingPath returns the path of a subject's config or mode, or of the global one if subject is "".
func SettingPath(setting, subject string) string {
	if subject == "" {
		return "/" + setting
	}
	return "/" + setting + "/" + Escape(subject)
}
