package load

import (
	"bufio"
	"embed"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/test/framework/history"
)

// programs holds the client programs written in other languages. They are embedded so that the harness works from any
// directory.
//
//go:embed programs
var programs embed.FS

// externalClient is a producer written in another language. The program reads one partition and value per line. For
// each, in any order, it prints the value followed by its offset or "error".
type externalClient struct {
	name string
	cmd  *exec.Cmd
	in   io.WriteCloser
	out  io.Reader

	open    atomic.Int64
	mu      sync.Mutex
	pending map[string]func(history.Outcome, int64)
}

// CheckForeign returns an error if a client library is not installed.
func CheckForeign(library string) error {
	_, err := externalCommand(library, "", "", nil)
	return err
}

// externalCommand returns the command that runs a library's producer from the files in dir. Its dependencies are
// installed by make deps.
func externalCommand(library, dir, topic string, seeds []string) (*exec.Cmd, error) {
	const peers = "test/e2e/compat"
	var args, needs []string
	switch library {
	case Franz, "":
		return nil, nil
	case Librdkafka:
		python := filepath.Join(peers, "python/venv/bin/python")
		args, needs = []string{python, filepath.Join(dir, "programs", "produce.py")}, []string{python}
	case Java:
		jars := filepath.Join(peers, "java/target/broker")
		args, needs = []string{"java", "-Xmx128m", "-XX:TieredStopAtLevel=1",
			"-Dlog4j2.configurationFile=" + filepath.Join(dir, "programs", "log4j2.properties"),
			"-cp", jars + "/*", filepath.Join(dir, "programs", "Produce.java")}, []string{jars}
	default:
		return nil, fmt.Errorf("unknown library %s", library)
	}
	for _, need := range needs {
		if _, err := os.Stat(need); err != nil {
			return nil, fmt.Errorf("%s is not installed (run make deps): %w", library, err)
		}
	}
	return exec.Command(args[0], append(args[1:], strings.Join(seeds, ","), topic)...), nil
}

func (l *Load) startExternalClient() (*externalClient, error) {
	cmd, err := externalCommand(l.Library, l.Logs, l.Topic, l.Seeds)
	if err != nil {
		return nil, err
	}
	f := &externalClient{
		cmd: cmd, name: fmt.Sprint(history.Idempotent, "-", l.Library, l.names.Add(1)), pending: map[string]func(history.Outcome, int64){},
	}
	if f.in, err = cmd.StdinPipe(); err != nil {
		return nil, err
	}
	if f.out, err = cmd.StdoutPipe(); err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(l.Logs, f.name+".log"))
	if err != nil {
		return nil, err
	}
	defer log.Close() // the child process has its own copy
	cmd.Stderr = log
	return f, cmd.Start()
}

// runExternalProducer produces records at the given rate with an external client library. As with franz-go, the client is
// discarded once it fails a record, because its sequence numbers would restart.
func (l *Load) runExternalProducer(f *externalClient, rate int) {
	answers := make(chan struct{})
	go func() {
		f.readResults()
		close(answers)
	}()
	in := bufio.NewWriter(f.in)
	sequence := 0
	for pause(l.halt, tick) {
		for range max(1, rate*int(tick/time.Millisecond)/1000) {
			if f.open.Load() >= maxInFlight {
				break
			}
			p := int32(sequence) % l.Partitions
			value := fmt.Sprintf("%s/%d/%d", f.name, p, sequence)
			sequence++
			f.expect(value, l.invoke(f.name, p, value, true))
			fmt.Fprintf(in, "%d\t%s\n", p, value)
		}
		if err := in.Flush(); err != nil {
			l.fail("%s exited; see its log for details: %v", f.name, err)
			break
		}
	}
	f.in.Close()
	select {
	case <-answers:
	case <-time.After(flushTimeout):
		f.cmd.Process.Kill()
		<-answers
	}
	f.cmd.Wait()
}

func (f *externalClient) expect(value string, complete func(history.Outcome, int64)) {
	f.open.Add(1)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pending[value] = complete
}

// readResults processes the program's output until EOF.
func (f *externalClient) readResults() {
	for lines := bufio.NewScanner(f.out); lines.Scan(); {
		value, text, _ := strings.Cut(lines.Text(), "\t")
		f.mu.Lock()
		complete := f.pending[value]
		delete(f.pending, value)
		f.mu.Unlock()
		if complete == nil {
			continue
		}
		f.open.Add(-1)
		if offset, err := strconv.ParseInt(text, 10, 64); err == nil {
			complete(history.OK, offset)
		} else {
			complete(history.Unknown, 0)
		}
	}
}
