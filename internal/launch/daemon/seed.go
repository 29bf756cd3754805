package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/client/apply"
	"github.com/brolga-io/brolga/internal/launch/seed"
	"github.com/brolga-io/brolga/internal/launch/services"
	"github.com/brolga-io/brolga/internal/model/config"
)

// appliedMarker is the file in the metadata directory that holds the digest of the last applied file. Without it, every restart
// would bring back the users and ACLs that an operator has since deleted.
const appliedMarker = "applied.sha256"

// seed carries out a plan with the node's own identity.
func (n *instance) seed(ctx context.Context, plan seed.Plan) error {
	principal, _ := n.Security().NodePrincipal()
	return plan.Run(ctx, n.Client(), n.Registry, principal, n.Log)
}

// applyFile seeds the cluster of a normal server. It keeps waiting for other nodes, because exiting would only make a
// degraded cluster worse.
func (n *instance) applyFile(ctx context.Context, file *apply.File) error {
	marker := filepath.Join(n.Config.MetadataLogDir(), appliedMarker)
	applied, _ := os.ReadFile(marker) // without it, the file is applied again
	switch {
	case string(applied) == file.Digest():
		n.Log.Info("The file has not changed since this node applied it")
		return nil
	case n.Advertised(n.Config.InterBrokerListener()) == "":
		n.Log.Warn(applyFlag + " has no effect on a node that is not a broker")
		return nil
	case file.HasSchemas() && n.Registry == nil:
		return errors.New("The file to apply has schemas, but this node has no schema registry. Set " + services.RegistryKey +
			" (KAFKA_SCHEMA_REGISTRY_LISTENER in a container), for example to " + services.Registry().DefaultListener)
	}

	for {
		err := n.seed(ctx, seed.Plan{File: file})
		// A replication factor may be too high only because other brokers have yet to register.
		needsBrokers := errors.Is(err, kerr.InvalidReplicationFactor) && !n.Config.IsStandalone()
		switch {
		case err == nil:
			return vfs.WriteFileAtomic(vfs.OS, marker, []byte(file.Digest()))
		case !needsBrokers && !apply.IsTransient(err):
			return fmt.Errorf("Failed to apply the file: %w", err)
		}

		n.Log.Warn("The file cannot be applied yet; retrying", "reason", err)
		if err := sched.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
}

// startSeeding applies a file, which may be nil, and then calls done. The channel reports a failure, and stop waits for the goroutine.
func (n *instance) startSeeding(file *apply.File, done func()) (failed <-chan error, stop func()) {
	if file == nil {
		done()
		return nil, func() {}
	}

	ctx, cancel := context.WithCancel(context.Background())
	failure := make(chan error, 1)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := n.applyFile(ctx, file); err != nil {
			failure <- err
			return
		}
		done()
	}()
	return failure, func() {
		cancel()
		<-ended
	}
}

// loadWithFile is Load for a command line that may name a file to apply.
func loadWithFile(args []string) (*config.Static, *apply.File, error) {
	if i := slices.IndexFunc(args, isEphemeralOnly); i >= 0 {
		return nil, nil, fmt.Errorf("Option %s requires %s", args[i], ephemeralFlag)
	}

	// The flags are parsed as for an ephemeral server. After the check above, --apply is the only one left.
	var setup ephemeralSetup
	rest, err := setup.takeFlags(args)
	if err != nil {
		return nil, nil, err
	}
	cfg, err := Load(rest)
	return cfg, setup.plan.File, err
}
