package schemas

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/schema/schemaclient"
)

// Definition returns a version, which may be soft-deleted. Version 0 is the latest one that is not.
func (r *Registry) Definition(ctx context.Context, subject string, version int) (schemaclient.Definition, error) {
	if version == 0 {
		return r.Client.Version(ctx, subject, schemaclient.Latest)
	}
	return r.Client.Version(sr.WithParams(ctx, sr.ShowDeleted), subject, version)
}

// ResolveSubject returns the name of a subject, which differs if it is an alias, or "" if it has no version that is not deleted.
func (r *Registry) ResolveSubject(ctx context.Context, subject string) (string, error) {
	d, err := r.Definition(ctx, subject, 0)
	switch {
	case schemaclient.IsNotFound(err):
		return "", nil
	case err != nil:
		return "", Explain(err)
	}
	return cmp.Or(d.Subject, subject), nil
}
