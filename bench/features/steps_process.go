package features

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// sh runs one command, which may use the shell's quotes, substitutions and redirections.
func sh(line string) step {
	return func(t *trial) error {
		p, err := t.start(line, t.output)
		if err != nil {
			return err
		}
		return p.wait()
	}
}

// process is a running command.
type process struct {
	*proctest.Process
	trial  *trial
	line   string
	stderr bytes.Buffer
}

func (t *trial) start(line string, stdout *os.File) (*process, error) {
	p := &process{trial: t, line: line}
	cmd := exec.CommandContext(t.ctx, "sh", "-c", "exec "+line)
	cmd.Dir, cmd.Stdout, cmd.Stderr = t.dir, stdout, &p.stderr
	for name, value := range t.variables {
		cmd.Env = append(cmd.Env, name+"="+value)
	}

	var err error
	p.Process, err = proctest.Start(cmd)
	return p, err
}

// wait returns an error unless the command exits with 0. It samples the memory, because the peak that the kernel reports after an
// exit includes the memory of the parent.
func (p *process) wait() error {
	for !p.AwaitExit(pollInterval) {
		if peak, err := brokers.PeakRSSOf(p.Pid()); err == nil {
			p.trial.peakBytes = max(p.trial.peakBytes, peak)
		}
	}
	if state := p.ExitState(); !state.Success() {
		return fmt.Errorf("%s: %s: %s", p.line, state, tail(p.stderr.Bytes()))
	}
	return nil
}

// clientCPU returns the CPU time of this process, and of its children that have exited.
func clientCPU() (sum time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		syscall.Getrusage(who, &usage)
		sum += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return sum
}

// pings is the number of records that follow writes.
const pings = 20

// follow runs a command that follows the topic $NAME, and writes each record once the command has printed the previous one.
func follow(line string) step {
	return func(t *trial) error {
		reader, writer, err := os.Pipe()
		if err != nil {
			return err
		}
		defer reader.Close()
		p, err := t.start(line, writer)
		writer.Close()
		if err != nil {
			return err
		}
		defer p.Kill()

		lines := bufio.NewScanner(reader)
		for i := range pings {
			ping := fmt.Sprint("ping", i)
			if err := t.client.ProduceSync(t.ctx, &kgo.Record{Topic: t.expand("$NAME"), Value: []byte(ping)}).FirstErr(); err != nil {
				return err
			}
			for lines.Text() != ping {
				if !lines.Scan() {
					return errors.Join(fmt.Errorf("%s was not printed", ping), p.wait())
				}
			}
			fmt.Fprintln(t.output, ping)
		}
		return nil
	}
}

// serveJob prints a job. It postpones those that contain the parameter postpone for an hour, and accepts the others.
func (t *trial) serveJob(w http.ResponseWriter, r *http.Request) {
	job, _ := io.ReadAll(r.Body)
	t.output.Write(job)
	if text := r.FormValue("postpone"); text != "" && bytes.Contains(job, []byte(text)) {
		w.Header().Set("Retry-After", "3600")
		w.WriteHeader(http.StatusTooManyRequests)
	}
}

// work runs eight workers for the topic and the group $NAME, until their handler has printed a number of jobs. $HANDLER is serveJob.
func work(handler string, jobs amount) step {
	return func(t *trial) error {
		server := httptest.NewServer(http.HandlerFunc(t.serveJob))
		defer server.Close()
		printed, err := os.Open(t.output.Name())
		if err != nil {
			return err
		}
		defer printed.Close()

		t.variables["HANDLER"] = server.URL
		p, err := t.start("brolga work $NAME $NAME --workers 8 "+handler, t.output)
		if err != nil {
			return err
		}
		for left := jobs(t.size); left > 0 && !p.AwaitExit(pollInterval); {
			text, _ := io.ReadAll(printed)
			left -= bytes.Count(text, []byte(orderMark))
		}
		p.Signal(syscall.SIGTERM)
		return p.wait()
	}
}
