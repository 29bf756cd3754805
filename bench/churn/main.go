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

// churn runs one round and prints its results. It keeps the data if the round fails.
func churn(args []string) error {
	flags := flag.NewFlagSet("churn", flag.ContinueOnError)
	binary := flags.String("brolga", "bin/brolga", "path to the brolga binary")
	minutes := flags.Float64("minutes", 2, "duration of membership churn, in minutes")
	parent := flags.String("dir", os.TempDir(), "parent directory for broker data")
	r := &round{}
	flags.IntVar(&r.members, "members", 500, "number of group members")
	flags.IntVar(&r.changes, "changes", 200, "membership changes per minute")
	flags.Uint64Var(&r.seed, "seed", 1, "random seed that selects the departing members")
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
	fmt.Printf("%d members, %d changes in %v, including %d crashes; %d records consumed, %d commits\n",
		r.members, r.changed, r.length, r.crashed, r.ledger.read.Load(), r.ledger.commits.Load())
	fmt.Printf("stable %.1f s after the last change (limit %v); the broker used %.1f CPU s in %v\n",
		r.settled.Seconds(), 2*sessionTimeout, cpu.Seconds(), time.Since(r.started).Round(time.Second))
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
	b.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // do not outlive this process
	if err := b.cmd.Start(); err != nil {
		return nil, fmt.Errorf("%w (run make build)", err)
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
			return nil, fmt.Errorf("the broker is not responding: %w: %s", err, strings.TrimSpace(string(text)))
		}
	}
}

// stop kills the process and returns its CPU time.
func (b *broker) stop() time.Duration {
	_ = b.cmd.Process.Kill() // if it has already exited, the round has reported that
	_ = b.cmd.Wait()
	return b.cmd.ProcessState.UserTime() + b.cmd.ProcessState.SystemTime()
}
