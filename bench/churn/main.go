package main

import (
	"context"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	if err := churn(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "churn:", err)
		os.Exit(1)
	}
}

// churn runs a round and prints what was seen. It keeps the data of a failed one.
func churn(args []string) error {
	flags := flag.NewFlagSet("churn", flag.ContinueOnError)
	binary := flags.String("brolga", "bin/brolga", "the binary")
	minutes := flags.Float64("minutes", 2, "how long members come and go")
	parent := flags.String("dir", os.TempDir(), "data is written below this directory")
	r := &round{}
	flags.IntVar(&r.members, "members", 500, "how many members there are")
	flags.IntVar(&r.changes, "changes", 200, "how many come or go in a minute")
	flags.Uint64Var(&r.seed, "seed", 1, "who goes next")
	if err := flags.Parse(args); err != nil {
		return err
	}
	r.length = time.Duration(*minutes * float64(time.Minute))
	dir, err := os.MkdirTemp(*parent, "brolga-churn")
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	b, err := startBroker(ctx, *binary, dir)
	if err != nil {
		return err
	}
	r.addr = b.addr
	err = r.run(ctx)
	cpu := b.stop()
	fmt.Printf("%d members, %d changes in %v, %d of them crashes; %d records read, %d commits\n",
		r.members, r.changed, r.length, r.crashed, r.ledger.read.Load(), r.ledger.commits.Load())
	fmt.Printf("at rest %.1f s after the last change (allowed: %v); the broker used %.1f CPU s in %v\n",
		r.settled.Seconds(), 2*sessionTimeout, cpu.Seconds(), time.Since(r.begun).Round(time.Second))
	if err != nil {
		return fmt.Errorf("%w (see %s)", err, dir)
	}
	fmt.Println("PASSED")
	return os.RemoveAll(dir)
}

// broker is the process that coordinates the group.
type broker struct {
	addr string
	cmd  *exec.Cmd
}

func startBroker(ctx context.Context, binary, dir string) (*broker, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	b := &broker{addr: l.Addr().String()}
	if err := l.Close(); err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	args := []string{"server"}
	for _, o := range []string{
		"listeners=PLAINTEXT://" + b.addr, "log.dirs=" + filepath.Join(dir, "data"), "console.listener=none", "metrics.listener=none",
	} {
		args = append(args, "--override", o)
	}
	b.cmd = exec.Command(binary, args...)
	b.cmd.Stdout, b.cmd.Stderr = log, log
	b.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // nothing stays behind
	if err := b.cmd.Start(); err != nil {
		return nil, fmt.Errorf("%w (make build)", err)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(b.addr))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if err = client.Ping(ctx); err == nil {
			return b, nil
		}
		if ctx.Err() != nil || time.Now().After(deadline) {
			b.stop()
			text, _ := os.ReadFile(log.Name())
			return nil, fmt.Errorf("the broker does not answer: %w: %s", err, strings.TrimSpace(string(text)))
		}
	}
}

// stop ends the process and returns its CPU time.
func (b *broker) stop() time.Duration {
	_ = b.cmd.Process.Kill() // it may have ended by itself, which the round has noticed
	_ = b.cmd.Wait()
	return b.cmd.ProcessState.UserTime() + b.cmd.ProcessState.SystemTime()
}
