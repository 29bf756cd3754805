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

	"github.com/brolga-io/brolga/test/testcluster/history"
)

// programs holds the producers in other languages. They travel inside this program, so a moved
// directory cannot lose them.
//
//go:embed programs
var programs embed.FS

// foreignClient is a producer in another language. The program reads lines with partition and
// value, and prints the value followed by its offset or "error", in any order.
type foreignClient struct {
	name string
	cmd  *exec.Cmd
	in   io.WriteCloser
	out  io.Reader

	open    atomic.Int64
	mu      sync.Mutex
	pending map[string]func(history.Outcome, int64)
}

// CheckForeign returns why a client library is not available here, or nil.
func CheckForeign(library string) error {
	_, err := foreignCommand(library, "", "", nil)
	return err
}

// foreignCommand returns the program for a library, whose files are in dir. make deps installs
// its dependencies.
func foreignCommand(library, dir, topic string, seeds []string) (*exec.Cmd, error) {
	const peers = "test/compat"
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
			return nil, fmt.Errorf("%s is not installed (make deps): %w", library, err)
		}
	}
	return exec.Command(args[0], append(args[1:], strings.Join(seeds, ","), topic)...), nil
}

func (l *Load) foreign() (*foreignClient, error) {
	cmd, err := foreignCommand(l.Library, l.Logs, l.Topic, l.Seeds)
	if err != nil {
		return nil, err
	}
	f := &foreignClient{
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

// runForeign sends records at a given rate through another client library. If the library
// gives up a record, the client is not used any more, as with franz-go, because its sequence
// numbers would start again.
func (l *Load) runForeign(f *foreignClient, rate int) {
	answers := make(chan struct{})
	go func() {
		f.runAnswers()
		close(answers)
	}()
	in := bufio.NewWriter(f.in)
	sequence := 0
	for pause(l.halt, tick) {
		for range max(1, rate*int(tick/time.Millisecond)/1000) {
			if f.open.Load() >= unanswered {
				break
			}
			p := int32(sequence) % l.Partitions
			value := fmt.Sprintf("%s/%d/%d", f.name, p, sequence)
			sequence++
			f.expect(value, l.invoke(f.name, p, value, true))
			fmt.Fprintf(in, "%d\t%s\n", p, value)
		}
		if err := in.Flush(); err != nil {
			l.fail("%s has ended, its log says why: %v", f.name, err)
			break
		}
	}
	f.in.Close()
	select {
	case <-answers:
	case <-time.After(flushLimit):
		f.cmd.Process.Kill()
		<-answers
	}
	f.cmd.Wait()
}

func (f *foreignClient) expect(value string, learn func(history.Outcome, int64)) {
	f.open.Add(1)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pending[value] = learn
}

// runAnswers processes the program's output until it ends.
func (f *foreignClient) runAnswers() {
	for lines := bufio.NewScanner(f.out); lines.Scan(); {
		value, text, _ := strings.Cut(lines.Text(), "\t")
		f.mu.Lock()
		learn := f.pending[value]
		delete(f.pending, value)
		f.mu.Unlock()
		if learn == nil {
			continue
		}
		f.open.Add(-1)
		if offset, err := strconv.ParseInt(text, 10, 64); err == nil {
			learn(history.OK, offset)
		} else {
			learn(history.Unknown, 0)
		}
	}
}
