package kubernetes

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/config"
)

// provisioner is `brolga kubernetes provision`.
type provisioner struct {
	log *slog.Logger
	secrets
	bootstrap, file string
	brokers         int
	timeout         time.Duration
}

// resources is the JSON file with the initial topics and users.
type resources struct {
	Topics []topic
	Users  []user
}

type topic struct {
	Name              string
	Partitions        int32 // 0 selects the cluster's default, as does a ReplicationFactor of 0
	ReplicationFactor int16
	Config            map[string]string
}

type user struct {
	Name, PasswordFile string
	ACLs               []acl
}

// acl allows operations on a resource from any host. The names are those of kafka-acls.
type acl struct {
	Resource    kmsg.ACLResourceType
	Name        string
	PatternType kmsg.ACLResourcePatternType // literal by default
	Operations  []kmsg.ACLOperation
}

func (p *provisioner) declare(cmd *cobra.Command) {
	p.declareForClient(cmd)
	f := cmd.Flags()
	f.StringVar(&p.bootstrap, "bootstrap-server", "", "addresses of the brokers' internal listeners")
	f.StringVar(&p.file, "file", "", "JSON file with the topics and users")
	f.IntVar(&p.brokers, "brokers", 1, "number of brokers to wait for, so that the topics are spread over all of them")
	f.DurationVar(&p.timeout, "timeout", 10*time.Minute, "how long to wait for the cluster")
}

func parseResources(text []byte) (r resources, err error) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	err = decoder.Decode(&r)
	return r, err
}

// run creates what is missing. If the cluster rejects a topic or user, it still creates the others.
func (p *provisioner) run(ctx context.Context) error {
	text, err := os.ReadFile(p.file)
	if err != nil {
		return err
	}
	wanted, err := parseResources(text)
	if err != nil {
		return fmt.Errorf("invalid file %s: %w", p.file, err)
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
	var errs []error
	create := func(what string, attempt func(context.Context) error) {
		if err := retry(ctx, p.log, what, func(ctx context.Context) error { return classify(attempt(ctx)) }); err != nil {
			errs = append(errs, fmt.Errorf("failed to create %s: %w", what, err))
		}
	}
	for _, t := range wanted.Topics {
		create("topic "+t.Name, func(ctx context.Context) error { return p.createTopic(ctx, client, t) })
	}
	for _, u := range wanted.Users {
		create("user "+u.Name, func(ctx context.Context) error { return p.createUser(ctx, client, u) })
	}
	return errors.Join(errs...)
}

// classify marks the cluster's non-retriable errors as permanent.
func classify(err error) error {
	if k := (*kerr.Error)(nil); errors.As(err, &k) && !k.Retriable {
		return permanentError{err}
	}
	return err
}

func (p *provisioner) checkBrokers(ctx context.Context, client *kgo.Client) error {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{}
	resp, err := req.RequestWith(ctx, client)
	if err == nil && len(resp.Brokers) < p.brokers {
		err = fmt.Errorf("%d of %d brokers are running", len(resp.Brokers), p.brokers)
	}
	return err
}

func (p *provisioner) createTopic(ctx context.Context, client *kgo.Client, t topic) error {
	create := kmsg.NewCreateTopicsRequestTopic()
	create.Topic, create.NumPartitions, create.ReplicationFactor = t.Name, cmp.Or(t.Partitions, -1), cmp.Or(t.ReplicationFactor, -1)
	for _, key := range slices.Sorted(maps.Keys(t.Config)) {
		create.Configs = append(create.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: new(t.Config[key])})
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = append(req.Topics, create)
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for _, result := range resp.Topics {
		switch err := responseError(result.ErrorCode, result.ErrorMessage); {
		case errors.Is(err, kerr.TopicAlreadyExists):
			p.log.Info("The topic already exists and is left unchanged", "topic", t.Name)
		case err != nil:
			return err
		default:
			p.log.Info("Created the topic", "topic", t.Name, "partitions", result.NumPartitions, "replicationFactor", result.ReplicationFactor)
		}
	}
	return nil
}

// createUser adds the user's ACLs, and its credential unless it has one: the password may have been changed since.
func (p *provisioner) createUser(ctx context.Context, client *kgo.Client, u user) error {
	password, err := readPassword(u.PasswordFile)
	if err != nil {
		return permanentError{err}
	}
	described, err := kadm.NewClient(client).DescribeUserSCRAMs(ctx, u.Name)
	if err != nil {
		return err
	}
	switch existing := described[u.Name]; {
	case existing.Err != nil && !errors.Is(existing.Err, kerr.ResourceNotFound):
		return existing.Err
	case slices.ContainsFunc(existing.CredInfos, func(c kadm.CredInfo) bool { return c.Mechanism == kadm.ScramSha512 }):
		p.log.Info("The user already exists, and its password is left unchanged", "user", u.Name)
	default:
		if err := setPassword(ctx, client, u.Name, password); err != nil {
			return err
		}
		p.log.Info("Created the user", "user", u.Name)
	}
	return createACLs(ctx, client, u)
}

func createACLs(ctx context.Context, client *kgo.Client, u user) error {
	req := kmsg.NewPtrCreateACLsRequest()
	for _, a := range u.ACLs {
		if a.Resource == kmsg.ACLResourceTypeCluster {
			a.Name = "kafka-cluster"
		}
		for _, operation := range a.Operations {
			req.Creations = append(req.Creations, kmsg.CreateACLsRequestCreation{
				ResourceType: a.Resource, ResourceName: a.Name, ResourcePatternType: cmp.Or(a.PatternType, kmsg.ACLResourcePatternTypeLiteral),
				Principal: "User:" + u.Name, Host: "*", Operation: operation, PermissionType: kmsg.ACLPermissionTypeAllow,
			})
		}
	}
	if len(req.Creations) == 0 {
		return nil
	}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for i, result := range resp.Results {
		if err := responseError(result.ErrorCode, result.ErrorMessage); err != nil {
			c := req.Creations[i]
			return fmt.Errorf("ACL for %s %s: %w", strings.ToLower(c.ResourceType.String()), c.ResourceName, err)
		}
	}
	return nil
}
