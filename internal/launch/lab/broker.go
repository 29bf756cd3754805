package lab

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// Timeouts for starting and stopping a broker.
const (
	startTimeout = 60 * time.Second
	stopTimeout  = 5 * time.Minute
)

// readyLine is part of the line that a node prints when it is ready.
const readyLine = "started (kafka.server.KafkaRaftServer)"

// broker is a node of the lab and its process.
type broker struct {
	id      int32
	address string
	dir     string
	program string
	now     func() time.Time
	spawn   func(*exec.Cmd) error
	notify  func(b *broker, what string) // reports an event to the user; called without mu

	// changing serializes operations on the broker's process.
	changing sync.Mutex

	mu    sync.Mutex
	state view.LabState
	since time.Time     // when state was entered
	cmd   *exec.Cmd     // nil while there is no process
	ready chan struct{} // closed when the process is ready
	ended chan struct{} // closed when the process has exited
	// lastStderr is the last line that the process wrote to standard error.
	lastStderr string
}

func (b *broker) view() view.LabBroker {
	b.mu.Lock()
	defer b.mu.Unlock()
	v := view.LabBroker{ID: b.id, State: b.state, Address: b.address, Since: jsontype.Millis(b.since.UnixMilli())}
	if b.cmd != nil {
		v.PID = b.cmd.Process.Pid
	}
	return v
}

func (b *broker) setLocked(s view.LabState) {
	b.state, b.since = s, b.now()
}

// startWithoutWaiting starts the process of a broker that cannot become ready until others run.
func (b *broker) startWithoutWaiting() error {
	b.changing.Lock()
	defer b.changing.Unlock()
	return b.launch()
}

// launch starts the process. The caller holds changing.
func (b *broker) launch() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.cmd != nil {
		return fmt.Errorf("Broker %d is already %s", b.id, b.state)
	}
	return b.runLocked()
}

// start starts the process and waits until it is ready.
func (b *broker) start(ctx context.Context) error {
	b.changing.Lock()
	defer b.changing.Unlock()

	if err := b.launch(); err != nil {
		return err
	}

	b.mu.Lock()
	ready, ended := b.ready, b.ended
	b.mu.Unlock()

	timeout := time.NewTimer(startTimeout)
	defer timeout.Stop()
	select {
	case <-ready:
		return nil
	case <-ended:
		return fmt.Errorf("Broker %d exited: %s", b.id, b.lastError())
	case <-timeout.C:
		return fmt.Errorf("Broker %d is not ready after %s; see %s", b.id, startTimeout, filepath.Join(b.dir, "server.log"))
	case <-ctx.Done():
		return ctx.Err()
	}
}

// runLocked starts the process and the goroutines that watch it.
func (b *broker) runLocked() error {
	log, err := os.OpenFile(filepath.Join(b.dir, "server.log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}

	cmd := exec.Command(b.program, "server", filepath.Join(b.dir, "server.properties"))
	out, outWriter := io.Pipe()
	cmd.Stdout = io.MultiWriter(log, outWriter)
	stderr := &lastLine{}
	cmd.Stderr = io.MultiWriter(log, stderr)
	if err := b.spawn(cmd); err != nil {
		log.Close()
		return fmt.Errorf("Failed to start broker %d: %w", b.id, err)
	}

	b.cmd = cmd
	b.ready = make(chan struct{})
	b.ended = make(chan struct{})
	b.lastStderr = ""
	b.setLocked(view.LabStarting)
	go b.runReader(out, cmd)
	go b.runWaiter(cmd, b.ended, stderr, outWriter, log)
	return nil
}

// runReader scans the output for readyLine and then discards the rest.
func (b *broker) runReader(out io.Reader, cmd *exec.Cmd) {
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		if strings.Contains(lines.Text(), readyLine) {
			b.markReady(cmd)
			break
		}
	}

	_, _ = io.Copy(io.Discard, out) // returns when the process exits
}

// markReady records that a process has logged readyLine, unless it has exited or is being stopped.
func (b *broker) markReady(cmd *exec.Cmd) {
	b.mu.Lock()
	isCurrent := b.cmd == cmd && b.state == view.LabStarting
	if isCurrent {
		b.setLocked(view.LabRunning)
		close(b.ready)
	}
	b.mu.Unlock()
	if isCurrent {
		b.notify(b, "is running on "+b.address)
	}
}

// runWaiter waits for the process to exit and updates the broker's state.
func (b *broker) runWaiter(cmd *exec.Cmd, ended chan struct{}, stderr *lastLine, out *io.PipeWriter, log *os.File) {
	err := cmd.Wait()
	out.Close()
	log.Close()

	b.mu.Lock()
	wanted := b.state == view.LabStopping
	b.cmd = nil
	b.lastStderr = stderr.String()
	b.setLocked(view.LabStopped)
	b.mu.Unlock()
	close(ended)

	if wanted || err == nil {
		b.notify(b, "stopped")
	} else {
		b.notify(b, fmt.Sprintf("exited: %v %s", err, b.lastError()))
	}
}

// lastError returns the last line of the exited process's standard error, or else a pointer to its log.
func (b *broker) lastError() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.lastStderr == "" {
		return "see " + filepath.Join(b.dir, "server.log")
	}
	return b.lastStderr
}

// stop sends a terminating signal and waits for the process to exit.
func (b *broker) stop(ctx context.Context, signal syscall.Signal) error {
	b.changing.Lock()
	defer b.changing.Unlock()

	b.mu.Lock()
	if b.cmd == nil {
		b.mu.Unlock()
		return fmt.Errorf("Broker %d is not running", b.id)
	}
	process, ended := b.cmd.Process, b.ended
	if b.state == view.LabPaused && signal != syscall.SIGKILL {
		_ = process.Signal(syscall.SIGCONT) // a stopped process cannot handle SIGTERM
	}
	b.setLocked(view.LabStopping)
	b.mu.Unlock()

	if err := process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("Failed to stop broker %d: %w", b.id, err)
	}

	timeout := time.NewTimer(stopTimeout)
	defer timeout.Stop()
	select {
	case <-ended:
		return nil
	case <-timeout.C:
		return fmt.Errorf("Broker %d did not stop within %s; use `brolga lab kill`", b.id, stopTimeout)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// pauseOrResume pauses or resumes the process with a signal. It fails unless the broker is in the state from.
func (b *broker) pauseOrResume(from, to view.LabState, signal syscall.Signal) error {
	b.changing.Lock()
	defer b.changing.Unlock()
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.cmd == nil || b.state != from {
		return fmt.Errorf("Broker %d is %s, not %s", b.id, b.state, from)
	}
	if err := b.cmd.Process.Signal(signal); err != nil {
		return fmt.Errorf("Failed to signal broker %d: %w", b.id, err)
	}
	b.setLocked(to)
	return nil
}

// lastLine keeps the last line written to it.
type lastLine struct {
	mu   sync.Mutex
	text string
}

func (l *lastLine) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	const limit = 4 << 10
	lines := strings.Split(strings.TrimSpace(string(p)), "\n")
	l.text = lines[len(lines)-1]
	l.text = l.text[:min(limit, len(l.text))]
	return len(p), nil
}

func (l *lastLine) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text
}
