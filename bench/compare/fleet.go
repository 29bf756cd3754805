package compare

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/bench/machine"
)

const (
	// maxRunBytes ends a run early. With more, the kernel would begin to throttle a broker that does not sync.
	maxRunBytes = 1 << 30
	// firstRun is the duration of the unmeasured run that precedes a row, and makes the first writes to its partitions.
	firstRun = 500 * time.Millisecond
)

// divideCores leaves one core to the brokers.
func divideCores(c *config) error {
	broker, clients, err := machine.DivideCores()
	if err != nil {
		return err
	}
	c.brokerCPU, c.clientCPUs = broker, clients
	return machine.ConfineSelf(clients)
}

type clusterKey struct {
	process string
	nodes   int
}

// cluster returns a cluster whose nodes share the brokers' core. It serves all rows, so that Kafka is warmed up only once.
func (c *config) cluster(ctx context.Context, process string, nodes int) (*brokers.Cluster, error) {
	key := clusterKey{process, nodes}
	if b := c.clusters[key]; b != nil {
		return b, nil
	}
	k, err := c.kind(process)
	if err != nil {
		return nil, err
	}
	b, err := k.WithSharedSettings(nodes).OnCPU(c.brokerCPU).Start(c.Dir)
	if err != nil {
		return nil, err
	}

	if process == kafka {
		err = c.warmUpShapes(ctx, b)
	} else {
		err = b.AwaitReady()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("failed to start and warm up %s: %w: %s", process, err, b.LogTail()), b.Close())
	}
	c.clusters[key] = b
	return b, nil
}

func (c *config) stopClusters() (err error) {
	for _, b := range c.clusters {
		err = errors.Join(err, b.Close())
	}
	return err
}

// warmUpShapes runs both variants of Kafka with several shapes, because the JVM compiles only the code that has run.
func (c *config) warmUpShapes(ctx context.Context, b *brokers.Cluster) error {
	// On the brokers' core, compiling would slow down the warm-up, and afterwards the runs of any broker.
	if err := errors.Join(b.MoveCompilers(ctx, c.clientCPUs), b.AwaitReady()); err != nil {
		return err
	}

	for _, step := range []struct {
		broker  string
		shape   load.Shape
		percent time.Duration
	}{{kafkaFlush, keyed, 10}, {kafka, bulk, 5}, {kafka, fanOut, 25}, {kafka, keyed, 30}, {kafka, services, 30}} {
		clients := &fleet{cluster: b, broker: step.broker, shape: step.shape}
		s, err := clients.run(ctx, max(firstRun, c.warm*step.percent/100))
		if err := errors.Join(err, clients.close()); err != nil {
			return err
		}
		printRun("warm-up", step.broker, s)
	}
	return nil
}

// useShape returns the work of a shape's clients, with a replica of each partition on each node.
func (c *config) useShape(shape load.Shape, nodes int) useFunc {
	return c.useFleets(shape, nodes, func(ctx context.Context, f *fleet) (sample, error) { return f.run(ctx, c.duration) })
}

// useFleets gives each variant of a process a fleet for the duration of a row.
func (c *config) useFleets(shape load.Shape, nodes int, measure func(context.Context, *fleet) (sample, error)) useFunc {
	return func(ctx context.Context, process string, f func(runner) error) error {
		b, err := c.cluster(ctx, process, nodes)
		if err != nil {
			return err
		}

		fleets := map[string]*fleet{}
		err = f(func(broker string) (sample, error) {
			if fleets[broker] == nil {
				fleets[broker] = &fleet{cluster: b, broker: broker, shape: shape}
				if _, err := fleets[broker].run(ctx, firstRun); err != nil {
					return nil, err
				}
			}
			return measure(ctx, fleets[broker])
		})
		for _, clients := range fleets {
			err = errors.Join(err, clients.close())
		}
		return err
	}
}

// fleet is the clients of one broker under comparison. They have a topic with that broker's name.
type fleet struct {
	cluster *brokers.Cluster
	broker  string
	shape   load.Shape

	clients *load.Fleet // nil while there is no topic
	rate    float64     // of the last run, in bytes per second
}

func (f *fleet) connect() (err error) {
	nodes := len(f.cluster.Nodes)
	settings := map[string]string{"min.insync.replicas": fmt.Sprint(min(nodes, 2))}
	if f.broker == kafkaFlush {
		settings["flush.messages"] = "1"
	}
	if err := load.CreateTopic(f.cluster.Addr, f.broker, f.shape.Partitions, nodes, settings); err != nil {
		return err
	}
	f.clients, err = f.shape.Connect(f.cluster.Addr, f.broker)
	return err
}

// close disconnects the clients and deletes their topic.
func (f *fleet) close() error {
	if f.clients == nil {
		return nil
	}
	f.clients.Close()
	f.clients = nil
	return f.cluster.DeleteTopic(f.broker)
}

// run prepares and measures one run.
func (f *fleet) run(ctx context.Context, d time.Duration) (sample, error) {
	if err := f.prepare(d); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	s, err := f.measure(ctx)

	// A few such runs would fill the page cache, and the brokers would then pay for reclaiming it.
	if f.shape == bulk {
		err = errors.Join(err, f.close())
	}
	return s, err
}

// prepare readies the topic and the machine for a run of at most d.
func (f *fleet) prepare(d time.Duration) error {
	if f.clients == nil {
		if err := f.connect(); err != nil {
			return err
		}
	}

	// The run must not wait for what another broker has left unwritten.
	if err := machine.SyncFileSystem(f.cluster.Dir); err != nil {
		return err
	}
	expected := min(int(1.5*f.rate*d.Seconds()), maxRunBytes) * len(f.cluster.Nodes)
	return machine.TouchMemory(expected + megabyte)
}

// measure runs the clients until ctx is done.
func (f *fleet) measure(ctx context.Context) (sample, error) {
	var r load.Result
	var own time.Duration
	cpu, jit, err := f.cluster.CPUWithoutJIT(func() (err error) {
		before := machine.OwnCPUTime()
		r, err = f.clients.Run(ctx, maxRunBytes)
		own = machine.OwnCPUTime() - before
		return err
	})
	if err != nil {
		return nil, err
	}

	seconds, records := r.Elapsed.Seconds(), float64(r.Records)
	f.rate = float64(r.Bytes) / seconds
	return sample{
		recordRate: records / seconds, cpuPerRecord: 1e6 * cpu / records,
		p50: load.Quantile(r.Latencies, 0.5) / 1000, p99: load.Quantile(r.Latencies, 0.99) / 1000,
		brokerCore: cpu / seconds, jitCore: jit / seconds, loadCore: own.Seconds() / seconds,
	}, nil
}
