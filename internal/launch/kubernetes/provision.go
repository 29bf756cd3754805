package kubernetes

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/apply"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/config"
)

// provisioner is `brolga kubernetes provision`: `brolga apply` with the chart's Secrets, for a cluster that is still starting.
type provisioner struct {
	log *slog.Logger
	secrets
	bootstrap, file string
	brokers         int
	timeout         time.Duration
	updateExisting  bool
	passwordFiles   map[string]string // by user
}

func (p *provisioner) declare(cmd *cobra.Command) {
	p.declareForClient(cmd)
	f := cmd.Flags()
	f.StringVar(&p.bootstrap, "bootstrap-server", "", "addresses of the brokers' internal listeners")
	f.StringVar(&p.file, "file", "", "file in the format of brolga apply")
	f.BoolVar(&p.updateExisting, "update-existing", false, "also change existing resources, unless that could discard records")
	f.StringToStringVar(&p.passwordFiles, "password-file", nil, "set a password even if the user exists, as `user=file`")
	f.Lookup("password-file").DefValue = "" // keeps "(default [])" out of the help
	f.IntVar(&p.brokers, "brokers", 1, "number of brokers to wait for, so that the topics are spread over all of them")
	f.DurationVar(&p.timeout, "timeout", 10*time.Minute, "how long to wait for the cluster")
}

func (p *provisioner) run(ctx context.Context) error {
	file, err := apply.Load(p.file, os.LookupEnv)
	if err != nil {
		return err
	}

	client, err := p.connect(config.SplitList(p.bootstrap)...)
	if err != nil {
		return err
	}
	defer client.Close()

	ctx, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()
	if err := retry(ctx, p.log, "the brokers", func(ctx context.Context) error { return p.checkBrokers(ctx, client) }); err != nil {
		return fmt.Errorf("the cluster is not available: %w", err)
	}

	options := apply.Options{CreateOnly: !p.updateExisting, KeepPasswords: true}
	return retry(ctx, p.log, "the cluster", func(context.Context) error {
		// A large file takes longer than retry allows for an attempt, so each request is limited instead.
		err := apply.Unattended(ctx, file, apply.Target{Kafka: client, Timeout: attemptTimeout}, options, p.log)
		switch {
		case err == nil:
			return p.setPasswords(ctx, client)
		case apply.IsTransient(err):
			return err
		}
		return permanentError{err}
	})
}

// setPasswords lets the chart's own services log in to a restored cluster, which has the passwords of the backup.
func (p *provisioner) setPasswords(ctx context.Context, client *kgo.Client) error {
	for user, file := range p.passwordFiles {
		password, err := readPassword(file)
		if err != nil {
			return permanentError{err}
		}
		if err := setPassword(ctx, client, user, password); err != nil {
			return err
		}
	}
	return nil
}

// checkBrokers returns an error unless at least the expected number of brokers is running.
func (p *provisioner) checkBrokers(ctx context.Context, client *kgo.Client) error {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{} // no topics; nil would request all of them
	resp, err := req.RequestWith(ctx, client)
	if err == nil && len(clusterinfo.LiveBrokers(resp)) < p.brokers {
		err = fmt.Errorf("%d of %d brokers are running", len(clusterinfo.LiveBrokers(resp)), p.brokers)
	}
	return err
}
