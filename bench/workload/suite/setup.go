package suite

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/workload"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/connection"
)

// connect starts the brokers, unless they exist, and creates the admin client.
func (s *suite) connect(ctx context.Context) error {
	s.config = workload.Config{Topic: "brolga-bench-" + strings.ToLower(rand.Text()[:8]), Linger: s.linger,
		Compression: codecs()[s.compression]}

	prepare := s.startCluster
	if s.bootstrap != "" {
		prepare = s.readClientConfig
	}
	if err := prepare(); err != nil {
		return err
	}
	c, err := kgo.NewClient(append([]kgo.Opt{kgo.SeedBrokers(s.config.Brokers...), kgo.MetadataMinAge(100 * time.Millisecond)},
		s.config.Security...)...)
	if err != nil {
		return err
	}
	s.admin, s.replicas = kadm.NewClient(c), s.nodes
	if s.cluster != nil {
		return s.delaySyncs(ctx)
	}
	brokers, err := s.admin.ListBrokers(ctx)
	s.replicas = min(len(brokers), 3)
	return err
}

func (s *suite) readClientConfig() error {
	s.config.Brokers = strings.Split(s.bootstrap, ",")
	if s.commandConfig == "" {
		return nil
	}
	props, err := connection.ReadProps(s.commandConfig)
	if err != nil {
		return err
	}
	s.config.Security, err = connection.SecurityOptions(props, nil)
	return err
}

func (s *suite) startCluster() (err error) {
	k := s.kind.WithSharedSettings(s.nodes).With(s.overrides...)
	if s.tls {
		k = k.WithTLS()
		s.config.Security = []kgo.Opt{kgo.DialTLSConfig(&tls.Config{InsecureSkipVerify: true})}
	}
	if s.syncDelay > 0 {
		k = k.WithFaults()
	}
	if s.cluster, err = k.Start(s.dir); err != nil {
		return err
	}
	for _, node := range s.cluster.Nodes {
		s.config.Brokers = append(s.config.Brokers, cmp.Or(node.TLS, node.Addr))
	}
	return nil
}

// delaySyncs applies -sync-delay. Kafka does not sync while it serves the workload, so it needs no delay.
func (s *suite) delaySyncs(ctx context.Context) error {
	if s.syncDelay == 0 || s.kind.Name == "kafka" {
		return nil
	}
	for _, node := range s.cluster.Nodes {
		err := waittest.Poll(ctx, 10*time.Second, 10*time.Millisecond, func() error {
			conn, err := net.Dial("unix", node.FaultSocket())
			if err != nil {
				return err
			}
			defer conn.Close()
			fmt.Fprintf(conn, "disk sync,syncdir %v all\n", s.syncDelay)
			_, err = fmt.Fscanf(conn, "ok\n")
			return err
		})
		if err != nil {
			return fmt.Errorf("failed to delay syncs; build brolga with -tags faults and pass it as -brolga: %w", err)
		}
	}
	return nil
}

// close stops the started brokers, or deletes the topic and the group from an existing cluster.
func (s *suite) close() error {
	if s.admin != nil {
		defer s.admin.Close()
	}
	if s.cluster != nil {
		return s.cluster.Close()
	}
	if s.config.Partitions == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	_, _ = s.admin.DeleteGroup(ctx, s.config.Topic) // it may not exist yet, and expires without its topic
	if _, err := s.admin.DeleteTopic(ctx, s.config.Topic); err != nil {
		return fmt.Errorf("failed to delete topic %s: %w", s.config.Topic, err)
	}
	return nil
}

// warmUp runs the workload without measuring it, and prints how busy the JIT compilers still are.
func (s *suite) warmUp(ctx context.Context, rate int) error {
	d := min(s.warm, 5*time.Second)
	if s.kind.Name == "kafka" {
		d = s.warm
		// On a small machine, compiling takes several times longer unless it has priority over serving requests.
		s.cluster.ReniceCompilers(-5)
		defer s.cluster.ReniceCompilers(0)
	}
	// Without lingering there are more requests, and the JVM compiles a method only after thousands of calls.
	eager := s.config
	eager.Linger = 0
	for _, cfg := range []workload.Config{eager, s.config} {
		err := s.withClients(ctx, cfg, func(c *workload.Clients) error {
			for end := time.Now().Add(d / 2); time.Until(end) > 100*time.Millisecond; {
				r, err := s.runOnce(ctx, c, rate, min(time.Until(end), 15*time.Second))
				if err != nil {
					return err
				}
				fmt.Fprintln(os.Stderr, "warm-up", r)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// grow creates the topic or adds partitions, and writes to all of them, so that the measurements do not include creating files.
func (s *suite) grow(ctx context.Context, partitions int) error {
	if partitions == s.config.Partitions {
		return nil
	}
	var err error
	if s.cluster == nil {
		err = s.createPartitions(ctx, partitions)
	} else { // the brokers may not have registered yet
		err = s.retry(ctx, "create the partitions", func() error { return s.createPartitions(ctx, partitions) })
	}
	if err != nil {
		return err
	}
	s.config.Partitions = partitions
	return s.withClients(ctx, s.config, func(c *workload.Clients) error {
		ctx, cancel := context.WithTimeout(ctx, workload.StallTimeout)
		defer cancel()
		// A log gets its first index entry with the first batch after 4 KiB.
		err := errors.Join(c.Fill(ctx, 12), c.Fill(ctx, 1))
		if s.cluster != nil {
			syscall.Sync() // the new files must not count as disk writes of the first run
		}
		return err
	})
}

func (s *suite) createPartitions(ctx context.Context, partitions int) (err error) {
	if s.config.Partitions == 0 {
		configs := map[string]*string{"min.insync.replicas": new(strconv.Itoa(min(s.replicas, 2)))}
		_, err = s.admin.CreateTopic(ctx, int32(partitions), int16(s.replicas), configs, s.config.Topic)
	} else {
		responses, requestErr := s.admin.UpdatePartitions(ctx, partitions, s.config.Topic)
		err = errors.Join(requestErr, responses.Error())
	}
	if errors.Is(err, kerr.TopicAlreadyExists) || (s.config.Partitions > 0 && errors.Is(err, kerr.InvalidPartitions)) {
		return nil // an earlier attempt timed out but succeeded
	}
	return err
}

// checkInSync returns an error unless all replicas of the topic are in sync. A smaller ISR would make acks=all cheaper.
func (s *suite) checkInSync(ctx context.Context) error {
	m, err := s.admin.Metadata(ctx, s.config.Topic)
	inSync := 0
	for _, p := range m.Topics[s.config.Topic].Partitions {
		if p.Leader >= 0 && len(p.ISR) == s.replicas {
			inSync++
		}
	}
	if err == nil && inSync != s.config.Partitions {
		err = fmt.Errorf("%d of %d partitions have all replicas in sync", inSync, s.config.Partitions)
	}
	return err
}

// retry calls f until it succeeds, for at most workload.StallTimeout.
func (s *suite) retry(ctx context.Context, action string, f func() error) error {
	err := waittest.Poll(ctx, workload.StallTimeout, 250*time.Millisecond, f)
	if err == nil {
		return nil
	}
	if s.cluster != nil {
		fmt.Fprintf(os.Stderr, "The log of broker 1 ends with:\n%s\n", s.cluster.LogTail())
	}
	return fmt.Errorf("failed to %s: %w", action, err)
}
