//go:build integration

package faultsweep

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// kafkaRow is one fault. All rows share a cluster: each has its own topic, and its own data directory on the victim.
type kafkaRow struct {
	group, kind, fault string
	topic, dir         string
	client             *Client
	history            History
	versions           Versions
	damaged            bool
	outcome            Outcome
	err                error
}

func (r *kafkaRow) remember() error {
	return Retry(func() error { // a file may shrink while it is read
		files, err := ReadFiles(vfs.OS, r.dir)
		if err == nil {
			r.versions = append(r.versions, files)
		}
		return err
	})
}

type kafkaSweep struct {
	t         *testing.T
	root      string
	addresses [3]string
	configs   [3]string
	victim    *harness.Process
	rows      []*kafkaRow
}

// TestKafka measures Apache Kafka and logs the results. It fails only if the measurement does.
func TestKafka(t *testing.T) {
	var results Results
	for stop, signal := range map[string]syscall.Signal{"term": syscall.SIGTERM, "kill": syscall.SIGKILL} {
		t.Run(stop, func(t *testing.T) {
			s := &kafkaSweep{t: t, root: t.TempDir()}
			for group, kinds := range Compared {
				for _, kind := range kinds {
					for _, fault := range Faults(kind) {
						s.rows = append(s.rows, &kafkaRow{group: group, kind: kind, fault: fault})
					}
				}
			}
			control := &kafkaRow{}
			s.rows = append(s.rows, control)
			s.startCluster()
			s.write()
			s.stopVictim(signal)
			s.each(damageRow)
			s.startVictim()
			s.each(s.checkWithVictim)
			s.pause() // the followers learn the victim's log start offsets
			s.stopVictim(syscall.SIGTERM)
			s.each(s.checkWithoutVictim)
			if control.outcome != Correct {
				t.Fatalf("the undamaged partition is %s: %v", control.outcome, control.err)
			}
			for _, r := range s.rows {
				if r.damaged {
					t.Logf("%s/%s: %s: %v", r.kind, r.fault, r.outcome, r.err)
					results.Add(r.group, r.outcome)
				}
			}
		})
	}
	t.Log(&results)
}

func (s *kafkaSweep) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// each calls f for all rows in parallel.
func (s *kafkaSweep) each(f func(r *kafkaRow) error) {
	s.t.Helper()
	errs := make([]error, len(s.rows))
	var running sync.WaitGroup
	for i, r := range s.rows {
		running.Go(func() { errs[i] = f(r) })
	}
	running.Wait()
	s.must(cmp.Or(errs...))
}

// pause lets Kafka's periodic tasks run, whose completion cannot be observed.
func (s *kafkaSweep) pause() { s.must(sched.Sleep(s.t.Context(), 6*time.Second)) }

func (s *kafkaSweep) startCluster() {
	var ports proctest.Ports
	s.t.Cleanup(ports.Release)
	controllers := make([]string, len(s.addresses))
	for i := range controllers {
		s.must(ports.Assign(&s.addresses[i], &controllers[i]))
	}
	for i, address := range s.addresses {
		home := filepath.Join(s.root, fmt.Sprint("node", i+1))
		dirs := []string{home + "/dir000"}
		for i+1 == Victim && len(dirs) < len(s.rows) {
			dirs = append(dirs, fmt.Sprintf("%s/dir%03d", home, len(dirs)))
		}
		s.configs[i] = home + ".properties"
		s.must(proctest.WriteConfig(s.configs[i], slices.Concat(proctest.CombinedNode(i+1, controllers, "PLAINTEXT://"+address), Settings,
			[]string{"log.dirs=" + strings.Join(dirs, ","), "metadata.log.dir=" + home + "/metadata", "log.cleaner.dedupe.buffer.size=2097152"})))
		harness.FormatKafka(s.t, "-t", proctest.ClusterID, "-c", s.configs[i])
	}
	for _, config := range s.configs[1:] {
		harness.RunKafkaServer(s.t, config)
	}
	s.startVictim()
}

var fatalLine = regexp.MustCompile(`(There was an error in one of the threads during logs loading|Encountered fatal fault).*\n.*`)

// startVictim starts the victim. If a row prevents that, it is counted as stopped and repaired, so that the others can be measured.
func (s *kafkaSweep) startVictim() {
	for {
		s.victim = harness.RunKafkaServer(s.t, s.configs[0])
		s.must(Retry(func() error {
			if s.victim.Running() && !strings.Contains(s.victim.Stdout.String(), "Kafka Server started") {
				return errors.New("the victim has not started")
			}
			return nil
		}))
		if s.victim.Running() {
			return
		}
		line := fatalLine.FindString(s.victim.Stdout.String())
		i := slices.IndexFunc(s.rows, func(r *kafkaRow) bool {
			return r.damaged && r.outcome == "" && (strings.Contains(line, r.dir) || strings.Contains(line, r.topic))
		})
		if i < 0 {
			s.t.Fatalf("the victim has exited:\n%s", s.victim.Stdout.String())
		}
		s.rows[i].outcome, s.rows[i].err = Stopped, errors.New(line)
		s.each(func(r *kafkaRow) error { // undo what the failed start has changed
			last := len(r.versions) - 1
			if err := r.versions[last].Restore(vfs.OS, r.dir); err != nil || r.outcome != "" {
				return err
			}
			r.versions = r.versions[:last]
			return damageRow(r)
		})
	}
}

func (s *kafkaSweep) stopVictim(signal syscall.Signal) {
	s.must(s.victim.Signal(signal))
	s.victim.Wait(s.t, 3*time.Minute)
	for _, r := range s.rows {
		s.must(Retry(func() error {
			if p, err := r.client.Partition(r.topic); err != nil || p.LeaderId == Victim {
				return cmp.Or(err, errors.New("the victim still leads"))
			}
			return nil
		}))
	}
}

func (s *kafkaSweep) write() {
	for i, r := range s.rows {
		r.client = NewClient(nil, s.addresses[:]...)
		s.t.Cleanup(r.client.Close)
		configs := SmallSegments
		r.topic = fmt.Sprintf("plain%03d", i)
		r.history = &Records{Topic: r.topic}
		if strings.Contains(r.kind, "compacted") || strings.Contains(r.kind, "cleaner") {
			r.topic = fmt.Sprintf("compacted%03d", i)
			r.history, configs = &Keys{Topic: r.topic}, Compacted
		}
		s.must(r.client.Create(r.topic, []int32{1, 2, 3}, configs...))
		found, _ := filepath.Glob(filepath.Join(s.root, "node1", "*", r.topic+"-0"))
		if len(found) != 1 || slices.ContainsFunc(s.rows, func(other *kafkaRow) bool { return other.dir == filepath.Dir(found[0]) }) {
			s.t.Fatalf("%s has no data directory of its own: %v", r.topic, found)
		}
		r.dir = filepath.Dir(found[0])
	}
	s.must(s.rows[0].client.Create(TransactionsTopic, []int32{2, 3}, "cleanup.policy=compact"))
	for round := range Rounds {
		s.each(func(r *kafkaRow) error { return cmp.Or(r.history.Write(r.client, round), r.remember()) })
		if round == RestartRound {
			s.stopVictim(syscall.SIGTERM)
			s.startVictim()
			s.each(func(r *kafkaRow) error { return s.poll(func() error { return r.client.Prefer(r.topic) }) })
		}
	}
	s.pause()
}

func damageRow(r *kafkaRow) error {
	if err := r.remember(); err != nil || r.kind == "" {
		return err
	}
	kind := strings.NewReplacer("plain", r.topic, "compacted", r.topic, "data2", filepath.Base(r.dir)).Replace(r.kind)
	name := r.versions[len(r.versions)-1].Kinds()[kind]
	if name == "" {
		return fmt.Errorf("there is no file of the kind %s", kind)
	}
	damage := r.versions.Damage(name, r.fault)
	r.damaged = damage != nil
	if !r.damaged {
		return nil
	}
	return damage(vfs.OS)
}

// poll repeats a check until it succeeds or gives a wrong answer, and returns its last result.
func (s *kafkaSweep) poll(check func() error) (last error) {
	_ = waittest.Poll(s.t.Context(), time.Minute, time.Second, func() error {
		if last = check(); errors.Is(last, ErrWrong) {
			return nil
		}
		return last
	})
	return last
}

func (s *kafkaSweep) checkWithVictim(r *kafkaRow) error {
	if r.outcome != "" {
		return nil
	}
	r.err = s.poll(func() error {
		leads := r.client.Prefer(r.topic)
		return cmp.Or(r.history.Check(r.client), leads)
	})
	switch {
	case r.err == nil:
		r.outcome = Correct
	case errors.Is(r.err, ErrWrong):
		r.outcome = Wrong
	case strings.Contains(s.victim.Stdout.String(), "Stopping serving logs in dir "+r.dir):
		r.outcome = Stopped
	default:
		r.outcome = Stuck
	}
	return nil
}

func (s *kafkaSweep) checkWithoutVictim(r *kafkaRow) error {
	if err := s.poll(func() error { return r.history.Check(r.client) }); err != nil {
		r.outcome, r.err = Spread, err
	}
	return nil
}
