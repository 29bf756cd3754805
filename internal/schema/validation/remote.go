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

	"github.com/brolga-io/brolga/internal/schema"
	"github.com/brolga-io/brolga/internal/schema/schemaclient"
)

// remoteTTL is the longest time for which an ID is accepted after its deletion from an external registry.
const remoteTTL = time.Minute

// remote is an external registry.
type remote struct {
	client *schemaclient.Client
	now    func() time.Time
	start  time.Time
}

// NewRemote returns the external registry at these HTTP URLs, which are tried in order. userInfo is "user:password" for
// HTTP Basic authentication, or empty.
func NewRemote(urls []string, userInfo string, now func() time.Time) (Registry, error) {
	for _, text := range urls {
		if u, err := url.Parse(text); err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil {
			return nil, errors.New("Invalid value for configuration confluent.schema.registry.url: expected http[s]://host:port, " +
				"with any credentials in confluent.basic.auth.user.info")
		}
	}
	opts := []sr.ClientOpt{sr.URLs(urls...), sr.UserAgent("brolga"), sr.HTTPClient(&http.Client{
		Timeout: lookupTimeout / time.Duration(len(urls)), // leaves time to try each URL
	})}
	if userInfo != "" {
		user, password, ok := strings.Cut(userInfo, ":")
		if !ok {
			return nil, errors.New("Invalid value for configuration confluent.basic.auth.user.info: expected user:password")
		}
		opts = append(opts, sr.BasicAuth(user, password))
	}
	rest, err := sr.NewClient(opts...)
	if err != nil {
		return nil, fmt.Errorf("failed to create the schema registry client: %w", err)
	}
	return &remote{client: schemaclient.New(rest, now), now: now, start: now()}, nil
}

// Generation implements Registry.
func (r *remote) Generation() uint64 { return uint64(r.now().Sub(r.start) / remoteTTL) }

// Lookup implements Registry.
func (r *remote) Lookup(ctx context.Context, id schema.ID, subject func(*schema.Schema) string) (*schema.Schema, error) {
	s, err := r.lookup(ctx, id, subject)
	if schemaclient.IsNotFound(err) {
		return nil, nil
	}
	return s, err
}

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
	subjects, err := r.client.SubjectsByID(ctx, number)
	if err != nil {
		return nil, err
	}
	s, err := r.client.Schema(ctx, schema.ID{Number: int32(number)}, "")
	if err != nil || !slices.Contains(subjects, subject(s)) {
		return nil, err
	}
	return s, nil
}
