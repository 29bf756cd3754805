package features

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

//go:embed peers.py
var peersScript []byte

// A trial is a running cluster with the input of one suite at one size.
type trial struct {
	ctx       context.Context
	config    *config
	size      int
	random    *rand.Rand
	dir       string            // the working directory and the home of the commands
	variables map[string]string // for URLs and bodies, and the whole environment of the commands
	output    *os.File          // what the steps have printed since the last check
	startup   float64           // the CPU seconds of a command that does nothing
	peakBytes int               // the memory of the largest command since the row began

	cluster *brokers.Cluster
	source  *brokers.Cluster // of a mirror; may be nil
	client  *kgo.Client
	admin   *kadm.Client
}

// withTrial starts a cluster, sets up the suite, calls f and deletes everything.
func (c *config) withTrial(ctx context.Context, s suite, size int, f func(*trial) error) error {
	dir, err := os.MkdirTemp(c.Dir, "features")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	t := &trial{ctx: ctx, config: c, size: size, random: rand.New(rand.NewPCG(c.seed, uint64(size))), dir: absolute(dir)}
	if err := t.prepareDirectory(); err != nil {
		return err
	}
	defer t.output.Close()

	var ports proctest.Ports
	defer ports.Release()
	kind, err := t.brokerKind(&ports, s.settings)
	if err != nil {
		return err
	}
	return kind.Use(t.dir, func(cluster *brokers.Cluster) error {
		t.cluster, t.variables["BROKERS"], t.variables["BROLGA_BOOTSTRAP_SERVER"] = cluster, cluster.Addr, cluster.Addr
		// The checks must not see cached metadata.
		t.client, err = kgo.NewClient(kgo.SeedBrokers(cluster.Addr), kgo.MetadataMinAge(pollInterval), kgo.ProducerLinger(0))
		if err != nil {
			return err
		}
		t.admin = kadm.NewClient(t.client)
		defer t.disconnect()

		if err := all(measureStartup, awaitServices(), s.setup)(t); err != nil {
			return fmt.Errorf("failed to set up %d %s: %w", size, s.unit, err)
		}
		return f(t)
	})
}

// prepareDirectory creates the files and the variables that the commands need.
func (t *trial) prepareDirectory() (err error) {
	t.variables = map[string]string{
		"PATH": t.dir + ":" + os.Getenv("PATH"), "HOME": t.dir, "N": strconv.Itoa(t.size),
		"PYTHON": absolute(t.config.python), "READERS_PYTHON": absolute(t.config.readersPython), "CLASSPATH": absolute(t.config.tools) + "/*",
	}
	t.output, err = os.OpenFile(t.path("output"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	return errors.Join(err,
		os.Symlink(absolute(t.config.Brolga), t.path("brolga")),
		os.WriteFile(t.path("peers.py"), peersScript, 0o600),
		os.Mkdir(t.path("mirrors"), 0o700),
		os.Mkdir(t.path("store"), 0o700))
}

// brokerKind assigns the addresses of the services, and returns three brokers of which the first runs them.
func (t *trial) brokerKind(ports *proctest.Ports, settings []string) (brokers.Kind, error) {
	var consoleAddr, registryAddr, proxyAddr, metricsAddr string
	if err := ports.Assign(&consoleAddr, &registryAddr, &proxyAddr, &metricsAddr); err != nil {
		return brokers.Kind{}, err
	}
	t.variables["CONSOLE"] = "http://" + consoleAddr + "/api/v1/clusters/brolga"
	t.variables["REGISTRY"] = "http://" + registryAddr
	t.variables["PROXY"] = "http://" + proxyAddr
	t.variables["METRICS"] = "http://" + metricsAddr

	kind := brokers.Brolga(t.config.Brolga, brokers.Fsync).WithNodes(3).With("default.replication.factor=3")
	for _, setting := range settings {
		kind = kind.With(t.expand(setting))
	}
	return kind.WithOnFirst("console.listener=http://"+consoleAddr, "schema.registry.listener=http://"+registryAddr,
		"http.proxy.listener=http://"+proxyAddr, "metrics.listener=http://"+metricsAddr), nil
}

// awaitServices waits for the services and the group coordinators, whose start would otherwise be charged to the first row.
func awaitServices() step {
	return all(eventually(get("$REGISTRY/subjects")), eventually(get("$CONSOLE/overview")), eventually(get("$PROXY/readyz")),
		sh("brolga consume bench --group bench"))
}

func (t *trial) disconnect() {
	t.client.Close()
	if t.source != nil {
		t.source.Close()
	}
}

func (t *trial) path(name string) string { return filepath.Join(t.dir, t.expand(name)) }

func (t *trial) expand(text string) string {
	return os.Expand(text, func(name string) string { return t.variables[name] })
}

func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}

// cost is what one run of a row has used. Times are in seconds.
type cost struct {
	wall, client, servers float64
	startup               float64 // the part of client that any command needs
	peakBytes             int     // the memory of the largest command
	writtenBytes          int     // by the servers, to sockets and files
}

func (c cost) cpu() float64 { return c.client + c.servers }

// measureStartup takes the least of several runs, so that it never exceeds the cost of a row by much.
func measureStartup(t *trial) error {
	t.startup = math.Inf(1)
	for range 5 {
		before := clientCPU()
		if err := sh("brolga version")(t); err != nil {
			return err
		}
		t.startup = min(t.startup, (clientCPU() - before).Seconds())
	}
	return nil
}

// rowTimeout only catches a hang.
const rowTimeout = 3 * time.Minute

// measure prepares, times and checks a row.
func (t *trial) measure(r row) (used cost, err error) {
	parent := t.ctx
	ctx, cancel := context.WithTimeout(parent, rowTimeout)
	t.ctx = ctx
	defer func() { cancel(); t.ctx = parent }()

	if err := all(discardOutput, r.before, discardOutput)(t); err != nil {
		return cost{}, fmt.Errorf("failed to prepare: %w", err)
	}

	t.peakBytes = 0
	written := t.cluster.WrittenBytes()
	used.servers, err = t.cluster.CPUOf(func() error {
		began, cpu := time.Now(), clientCPU()
		err := r.run(t)
		used.wall, used.client = time.Since(began).Seconds(), (clientCPU() - cpu).Seconds()
		return err
	})
	if err != nil {
		return cost{}, err
	}
	used.peakBytes, used.writtenBytes = t.peakBytes, t.cluster.WrittenBytes()-written
	if r.via == command || r.via == tool {
		used.startup = t.startup
	}

	if err := r.check(t); err != nil {
		return cost{}, fmt.Errorf("wrong result: %w", err)
	}
	return used, nil
}
