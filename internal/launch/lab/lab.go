package lab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/launch/demo"
	"github.com/brolga-io/brolga/internal/service/console/view"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// Lab is a running lab. It implements console.LabControl.
type Lab struct {
	o       Options
	brokers []*broker
	spawner *spawner
	control *control
	shop    atomic.Pointer[demo.Shop] // nil unless the demo is running
}

// Open creates the files of a lab and opens its control socket; no broker runs yet.
func Open(opts Options, notify func(broker int32, what string)) (*Lab, error) {
	if err := opts.check(); err != nil {
		return nil, err
	}

	lab := &Lab{o: opts, spawner: newSpawner()}
	for id := int32(1); int(id) <= opts.Brokers; id++ {
		lab.brokers = append(lab.brokers, &broker{
			id:      id,
			address: fmt.Sprintf("localhost:%d", opts.Port+int(id)-1),
			dir:     opts.brokerDir(id),
			program: opts.Program,
			now:     time.Now,
			spawn:   lab.spawner.start,
			state:   view.LabStopped,
			since:   time.Now(),
			notify:  func(b *broker, what string) { notify(b.id, what) },
		})
	}

	control, err := listenControl(opts.Dir, lab)
	if err != nil {
		lab.spawner.close()
		return nil, err
	}
	lab.control = control

	if err := lab.prepare(); err != nil {
		return nil, errors.Join(err, lab.Close())
	}
	return lab, nil
}

// prepare writes the brokers' files and formats new data directories.
func (l *Lab) prepare() error {
	if err := l.o.checkBrokerCount(); err != nil {
		return err
	}
	clusterID, err := l.o.clusterID()
	if err != nil {
		return err
	}

	if l.o.Secure {
		if l.o.secured, err = l.o.secure(); err != nil {
			return err
		}
	}

	for _, service := range []*servicePorts{&l.o.registry, &l.o.proxy, &l.o.catalog} {
		if err := service.choose(l.o.Brokers, l.o.reserved); err != nil {
			return err
		}
	}
	if l.o.Console != web.Off {
		if l.o.metricsPorts, err = freePorts(l.o.Brokers); err != nil {
			return err
		}
	}

	for _, b := range l.brokers {
		if err := os.MkdirAll(b.dir, 0o755); err != nil {
			return err
		}
		file := filepath.Join(b.dir, "server.properties")
		if err := l.o.writeProperties(file, b.id); err != nil {
			return err
		}

		format := exec.Command(l.o.Program, "kafka-storage", "format", "--cluster-id", clusterID, "--config", file, "--ignore-formatted")
		format.Env = append(os.Environ(), logdir.StateDirVariable+"="+logdir.NoStateDir) // a lab's data is disposable
		if out, err := format.CombinedOutput(); err != nil {
			return fmt.Errorf("Failed to format the data directory of broker %d: %s", b.id, out)
		}
	}

	return l.checkPorts()
}

// freePorts returns n unused local ports for the brokers' metrics listeners. If another process takes one first, that
// broker runs without metrics.
func freePorts(n int) ([]int, error) {
	ports := make([]int, n)
	for i := range ports {
		listener, err := net.Listen("tcp", "localhost:0")
		if err != nil {
			return nil, err
		}
		defer listener.Close() // keep it open until all are found, so that the ports are distinct
		ports[i] = listener.Addr().(*net.TCPAddr).Port
	}
	return ports, nil
}

// checkPorts checks, before any broker starts, that no other program uses their ports.
func (l *Lab) checkPorts() error {
	for i := range l.o.Brokers {
		for _, port := range []int{l.o.Port + i, l.o.ControllerPort + i} {
			listener, err := net.Listen("tcp", fmt.Sprintf("localhost:%d", port))
			if err != nil {
				return fmt.Errorf("Port %d is already in use; free it, or choose other ports with --port and --controller-port", port)
			}
			listener.Close()
		}
	}
	return nil
}

// StartAll starts all brokers, waits until they are ready, and then starts the demo if it was requested.
func (l *Lab) StartAll(ctx context.Context) error {
	if err := l.each(func(b *broker) error { return b.start(ctx) }); err != nil || !l.o.Demo {
		return err
	}

	shop, err := demo.Start(ctx, demo.Options{
		Bootstrap: l.o.bootstrap(),
		Registry:  l.o.registry.urls(),
		Replicas:  min(3, l.o.Brokers),
	})
	l.shop.Store(shop)
	return err
}

// Close stops the demo and all brokers, and closes the control socket.
func (l *Lab) Close() error {
	if shop := l.shop.Swap(nil); shop != nil {
		shop.Close()
	}

	err := l.each(func(b *broker) error {
		if b.view().PID == 0 {
			return nil
		}
		if err := b.stop(context.Background(), syscall.SIGTERM); err != nil {
			return b.stop(context.Background(), syscall.SIGKILL) // the graceful stop has failed or timed out
		}
		return nil
	})

	if l.control != nil {
		l.control.close()
	}
	l.spawner.close()
	return err
}

// each calls do for all brokers at the same time, and joins the errors.
func (l *Lab) each(do func(*broker) error) error {
	errs := make([]error, len(l.brokers))
	var wait sync.WaitGroup
	for i, b := range l.brokers {
		wait.Go(func() { errs[i] = do(b) })
	}
	wait.Wait()
	return errors.Join(errs...)
}

// Brokers returns the brokers and their states.
func (l *Lab) Brokers() []view.LabBroker {
	var all []view.LabBroker
	for _, b := range l.brokers {
		all = append(all, b.view())
	}
	return all
}

// Control starts, stops, pauses or resumes a broker, and waits for the result. If a started broker cannot form a quorum
// yet, Control returns while it is still starting.
func (l *Lab) Control(ctx context.Context, id int32, verb view.LabVerb) error {
	if id < 1 || int(id) > len(l.brokers) {
		return fmt.Errorf("Unknown broker: this lab has brokers 1 to %d, not %d", len(l.brokers), id)
	}

	b := l.brokers[id-1]
	switch verb {
	case view.LabStart:
		if !l.hasQuorumWith(id) {
			return b.startWithoutWaiting()
		}
		return b.start(ctx)
	case view.LabStop:
		return b.stop(ctx, syscall.SIGTERM)
	case view.LabKill:
		return b.stop(ctx, syscall.SIGKILL)
	case view.LabPause:
		return b.pauseOrResume(view.LabRunning, view.LabPaused, syscall.SIGSTOP)
	case view.LabResume:
		return b.pauseOrResume(view.LabPaused, view.LabRunning, syscall.SIGCONT)
	}
	return fmt.Errorf("Unknown broker command: %s", verb)
}

// hasQuorumWith reports whether a majority of the controllers is running once the given broker has started.
func (l *Lab) hasQuorumWith(id int32) bool {
	running := 0
	for _, b := range l.brokers[:l.o.voters()] {
		if s := b.view().State; b.id == id || s == view.LabRunning || s == view.LabStarting {
			running++
		}
	}
	return running > l.o.voters()/2
}

// Demo returns the applications and incidents of the demo, if it is running.
func (l *Lab) Demo() []view.DemoPart {
	if shop := l.shop.Load(); shop != nil {
		return shop.Parts()
	}
	return nil
}

// ControlDemo starts or stops an application or an incident of the demo.
func (l *Lab) ControlDemo(ctx context.Context, name string, verb view.LabVerb) error {
	shop := l.shop.Load()
	if shop == nil {
		return fmt.Errorf("Invalid broker ID %s: expected a number such as 1, 2 or 3, because this lab runs without --demo", name)
	}
	return shop.Control(ctx, name, verb == view.LabStart)
}

// Command returns the command line that is equivalent to Control or ControlDemo. It works in any directory.
func (l *Lab) Command(target string, verb view.LabVerb) string {
	return manage.CommandLine("brolga", "lab", string(verb), target, "--dir", l.o.Dir)
}
