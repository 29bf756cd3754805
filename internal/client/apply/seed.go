package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Seed creates the resources that a cluster lacks and changes no others.
func Seed(ctx context.Context, file *File, target Target, log *slog.Logger) error {
	return Unattended(ctx, file, target, Options{CreateOnly: true}, log)
}

// Unattended applies a file and logs the result. Because nobody can confirm a risky change, it then fails without changing anything.
func Unattended(ctx context.Context, file *File, target Target, opts Options, log *slog.Logger) error {
	plan, err := NewPlan(ctx, file, target, opts)
	if err != nil {
		return err
	}
	if risky := plan.Risky(); len(risky) > 0 {
		return fmt.Errorf("%s: cannot %s without confirmation: %s; make this change with brolga apply",
			position(cmp.Or(risky[0].File, file.name), risky[0].Line), risky[0], risky[0].Risk)
	}

	for _, note := range slices.Concat(plan.Notes, plan.Warnings) {
		log.Warn(note, "file", file.name)
	}

	err = plan.Execute(ctx)
	for _, change := range plan.Changes {
		if change.Applied {
			log.Info("Applied: "+change.String(), "details", strings.Join(change.Details, "; "))
		}
	}
	return err
}

// IsTransient reports whether an error of Seed or Unattended is typical of a cluster that is still starting, or that
// several nodes are seeding at once.
func IsTransient(err error) bool {
	if code, ok := errors.AsType[wire.ErrorCode](err); ok {
		return code.Retriable()
	}
	_, network := errors.AsType[net.Error](err) // includes time-outs
	return network || kerr.IsRetriable(err) || errors.Is(err, kerr.TopicAlreadyExists) || schemaclient.IsOutage(err)
}
