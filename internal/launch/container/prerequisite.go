package container

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// prerequisiteUsage is printed after an invalid command line for cub, dub or ub.
const prerequisiteUsage = `USAGE: cub|dub|ub COMMAND
  ensure NAME…                            check that all variables are set
  ensure-atleast-one NAME…                check that at least one variable is set
  path PATH readable|writable|executable|existence
  wait HOST PORT SECONDS                  wait until the port accepts connections
  listeners ADVERTISED                    derive listeners from advertised listeners
  zk-ready CONNECT SECONDS                wait for the controller that replaces ZooKeeper
  kafka-ready BROKERS SECONDS -b SERVERS  wait until this many brokers are available`

var errUsage = errors.New(prerequisiteUsage)

// prerequisite implements the cub, dub and ub scripts of other images.
func prerequisite(host Host, name string, args []string) int {
	command := ""
	if len(args) > 0 {
		command, args = args[0], args[1:]
	}

	err := errUsage // remains if no case matches
	env := ParseEnviron(host.Environ)
	switch {
	case command == "ensure" && len(args) > 0:
		err = ensureAll(env, args)
	case command == "ensure-atleast-one" && len(args) > 0:
		err = ensureOne(env, args)
	case command == "path" && len(args) == 2:
		err = checkPath(args[0], args[1])
	case command == "wait" && len(args) == 3:
		err = withTimeout(args[2], func(ctx context.Context) error { return waitFor(ctx, net.JoinHostPort(args[0], args[1])) })
	case command == "listeners" && len(args) == 1:
		fmt.Fprintln(host.Stdout, listenersOf(args[0]))
		return 0
	case command == "zk-ready" && len(args) >= 2:
		err = withTimeout(args[1], func(ctx context.Context) error {
			addresses, err := ensembleAddresses(args[0])
			if err == nil {
				_, err = fetchClusterID(ctx, addresses)
			}
			return err
		})
	case command == "kafka-ready":
		err = kafkaReady(args)
	}
	if err != nil {
		fmt.Fprintln(host.Stderr, err)
		return 1
	}
	return 0
}

func ensureAll(e Environ, names []string) error {
	for _, name := range names {
		if !e.has(name) {
			return fmt.Errorf("%s is required.", name)
		}
	}
	return nil
}

func ensureOne(e Environ, names []string) error {
	if slices.ContainsFunc(names, e.has) {
		return nil
	}
	return fmt.Errorf("One of %v is required.", names)
}

// checkPath checks whether this process has access to a file.
func checkPath(path, mode string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}

	switch mode {
	case "existence":
		return nil
	case "executable":
		if info.Mode()&0o111 == 0 {
			return fmt.Errorf("%s is not executable.", path)
		}
		return nil
	case "readable":
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		return f.Close()
	case "writable":
		if info.IsDir() {
			return writable(path)
		}
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		return f.Close()
	}
	return errUsage
}

// withTimeout runs do with a time limit in seconds.
func withTimeout(seconds string, do func(context.Context) error) error {
	n, err := strconv.ParseUint(seconds, 10, 16)
	if err != nil {
		return errUsage
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(n)*time.Second)
	defer cancel()
	return do(ctx)
}

// retry calls try until it succeeds or ctx is done.
func retry(ctx context.Context, try func() error) error {
	for {
		err := try()
		if err == nil {
			return nil
		}
		if sched.Sleep(ctx, retryBackoff) != nil {
			return err
		}
	}
}

func waitFor(ctx context.Context, address string) error {
	return retry(ctx, func() error {
		c, err := net.DialTimeout("tcp", address, requestTimeout)
		if err != nil {
			return err
		}
		defer c.Close()
		return checkNotReset(c)
	})
}

// checkNotReset fails for a connection to a starting broker, whose port would still be closed in Kafka. Other servers respond to the end
// of the input with an orderly close, or not at all.
func checkNotReset(c net.Conn) error {
	_ = c.SetDeadline(time.Now().Add(time.Second)) // fails only if the exchange does too
	if err := exchange(c, strings.NewReader(""), io.Discard); !os.IsTimeout(err) {
		return err
	}
	return nil
}

// kafkaReady implements kafka-ready, whose options may appear at any position.
func kafkaReady(args []string) error {
	var words []string
	servers := ""
	for i := 0; i < len(args); i++ {
		name, value, inline := strings.Cut(args[i], "=")
		if !strings.HasPrefix(name, "-") {
			words = append(words, args[i])
			continue
		}

		if !inline {
			if i++; i == len(args) {
				return fmt.Errorf("%s requires a value\n%w", name, errUsage)
			}
			value = args[i]
		}

		switch name {
		case "-b", "--bootstrap_broker_list", "--bootstrap-broker-list":
			servers = value
		case "-s", "--security-protocol", "--security_protocol":
			if !strings.EqualFold(value, "PLAINTEXT") {
				return fmt.Errorf("%s %s: only PLAINTEXT is supported in this release", name, value)
			}
		default:
			return fmt.Errorf("Unsupported option %s; specify the brokers with -b\n%w", name, errUsage)
		}
	}

	if len(words) != 2 || servers == "" {
		return errUsage
	}
	return withTimeout(words[1], func(ctx context.Context) error { return brokersReady(ctx, words[0], servers) })
}

// brokersReady waits until a cluster has at least the requested number of brokers.
func brokersReady(ctx context.Context, want, servers string) error {
	minBrokers, err := strconv.Atoi(want)
	addresses, addressErr := ensembleAddresses(servers)
	if err != nil || addressErr != nil {
		return errUsage
	}

	roundTrip := newRoundTrip()
	return retry(ctx, func() (err error) {
		for _, address := range addresses {
			// An empty list requests no topics, whereas nil would request all of them.
			req := &wire.MetadataRequest{Topics: []wire.MetadataRequestTopic{}}
			var resp wire.MetadataResponse
			const version = 1
			err = roundTrip(address, req, version, &resp)
			if resp.ControllerId < 0 {
				resp.Brokers = nil // all are fenced
			}
			if err == nil && len(resp.Brokers) >= minBrokers {
				return nil
			}
			if err == nil {
				err = fmt.Errorf("Expected %d brokers but found only %d.", minBrokers, len(resp.Brokers))
			}
		}
		return err
	})
}

// netcat implements the part of nc that health checks use: with -z it checks whether a port is
// open, otherwise it sends the input and prints the response.
func netcat(host Host, args []string) int {
	scanOnly := false
	timeout := 10 * time.Second
	// Other options are skipped, and so is an invalid timeout.
	for len(args) > 0 && len(args[0]) > 1 && args[0][0] == '-' {
		switch args[0] {
		case "-z", "-vz", "-zv":
			scanOnly = true
		case "-w":
			if len(args) < 2 {
				break
			}
			if n, err := strconv.ParseUint(args[1], 10, 16); err == nil {
				timeout = time.Duration(n) * time.Second
			}
			args = args[1:]
		}
		args = args[1:]
	}

	if len(args) != 2 {
		fmt.Fprintln(host.Stderr, "USAGE: nc [-z] [-w seconds] host port")
		return 1
	}

	conn, err := net.DialTimeout("tcp", net.JoinHostPort(args[0], args[1]), timeout)
	if err == nil && scanOnly {
		err = checkNotReset(conn)
	} else if err == nil {
		err = exchange(conn, host.Stdin, host.Stdout)
	}
	if err != nil {
		fmt.Fprintln(host.Stderr, err)
		return 1
	}
	conn.Close()
	return 0
}

// exchange sends the input and prints the response.
func exchange(conn net.Conn, in io.Reader, out io.Writer) error {
	const limit = 1 << 20
	input, err := io.ReadAll(io.LimitReader(in, limit))
	if err != nil {
		return err
	}

	if _, err := conn.Write(input); err != nil {
		return err
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		if err := tcp.CloseWrite(); err != nil {
			return err
		}
	}

	_, err = io.Copy(out, conn)
	return err
}
