package validation

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
)

// remoteTTL is the longest time for which an ID is accepted after its deletion from an external registry.
const remoteTTL = time.Minute

// remote is an external registry.
type remote struct {
	client *schemaclient.Client
	now    func() time.Time
	start  time.Time
}

// NewRemote returns the external registry that the confluent.* keys configure, or nil if there is none. read loads its
// trust store and key store.
func NewRemote(cfg *config.Static, read func(path string) ([]byte, error), now func() time.Time) (Registry, error) {
	client, err := RemoteClient(cfg, read, now)
	if client == nil {
		return nil, err
	}
	return &remote{client: client, now: now, start: now()}, nil
}

// RemoteClient is like NewRemote, but returns a plain client.
func RemoteClient(cfg *config.Static, read func(path string) ([]byte, error), now func() time.Time) (_ *schemaclient.Client, err error) {
	opts := schemaclient.Options{URLs: cfg.List("confluent.schema.registry.url"), Now: now}
	if len(opts.URLs) == 0 {
		return nil, nil
	}

	opts.Timeout = lookupTimeout / time.Duration(len(opts.URLs)) // leaves time to try each URL
	for _, text := range opts.URLs {
		if u, ok := web.ParseURL(text); !ok || u.User != nil {
			return nil, errors.New("Invalid value for configuration confluent.schema.registry.url: expected http[s]://host:port, " +
				"with any credentials in confluent.basic.auth.user.info")
		}
	}

	if userInfo := cfg.String("confluent.basic.auth.user.info"); userInfo != "" {
		user, password, ok := strings.Cut(userInfo, ":")
		if !ok {
			return nil, errors.New("Invalid value for configuration confluent.basic.auth.user.info: expected user:password")
		}
		opts.Login = url.UserPassword(user, password)
	}

	opts.TLS, err = auth.LoadTLS(func(key string) (string, bool) {
		if _, known := config.Broker("confluent." + key); !known {
			return "", false
		}
		return cfg.Lookup("confluent." + key)
	}, read)
	if err != nil {
		return nil, fmt.Errorf("Invalid confluent.ssl.* settings: %w", err)
	}

	return schemaclient.New(opts)
}

// Generation implements Registry.
func (r *remote) Generation() uint64 { return uint64(r.now().Sub(r.start) / remoteTTL) }

// Lookup implements Registry.
func (r *remote) Lookup(ctx context.Context, id schema.ID, subject func(*schema.Schema) string) (*schema.Schema, error) {
	s, err := r.lookup(ctx, id, subject)
	if schemaclient.IsNotFound(err) {
		return nil, nil
	}
	if err != nil && !schemaclient.IsOutage(err) {
		return nil, fmt.Errorf("%w %s: %w", errOneSchema, id, err)
	}
	return s, err
}

// lookup returns nil, with or without a "not found" error, for a schema that is not registered under its subject.
func (r *remote) lookup(ctx context.Context, id schema.ID, subject func(*schema.Schema) string) (*schema.Schema, error) {
	number := int(id.Number)
	if id.IsGUID() {
		ids, err := r.client.SchemaIDsByGUID(ctx, id.String())
		i := slices.IndexFunc(ids, func(c sr.ContextID) bool { return c.Context == "." })
		if i < 0 {
			return nil, err
		}
		number = ids[i].ID
	}

	// This request comes first because the client would cache the absence of a schema that is about to be registered.
	subjects, err := schemaclient.List[string](ctx, r.client, fmt.Sprintf("/schemas/ids/%d/subjects", number))
	if err != nil {
		return nil, err
	}
	parsed, err := r.client.Schema(ctx, schema.ID{Number: int32(number)}, "")
	if err != nil {
		return nil, err
	}

	wanted := subject(parsed)
	if wanted != "" && !slices.Contains(subjects, wanted) {
		wanted, err = r.aliasOf(ctx, wanted)
	}
	if err != nil || !slices.Contains(subjects, wanted) {
		return nil, err
	}
	return parsed, nil
}

// aliasOf returns the subject that a subject is an alias for, or "" if there is none that the broker may read.
func (r *remote) aliasOf(ctx context.Context, subject string) (string, error) {
	var settings struct{ Alias string }
	err := r.client.Do(ctx, http.MethodGet, "/config/"+url.PathEscape(subject), nil, &settings)
	if response, ok := errors.AsType[*sr.ResponseError](err); ok && response.StatusCode < 500 && !schemaclient.IsOutage(err) {
		return "", nil
	}
	if network, ok := errors.AsType[*url.Error](err); ok {
		network.URL = "/config" // the producer gets this error, and the subject may be the record name of a hidden schema
	}
	return strings.TrimPrefix(settings.Alias, ":.:"), err
}
