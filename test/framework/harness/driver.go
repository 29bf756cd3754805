package harness

import (
	"context"
	"fmt"
	"math"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
)

// driver is a client in another language: a program in test/e2e/compat that implements these commands.
//
//	produce ADDRESS [-P key=value]… TOPIC:CODEC…
//	  produces the records on standard input (see Record.input) to each topic;
//	  prints the topic, partition and offset of each, or "error", a name and a message
//	send ADDRESS [-P key=value]… TOPIC
//	  sends each line of standard input as a value, with one idempotent producer;
//	  prints its offset or an error before it reads the next
//	consume ADDRESS [-P key=value]… COUNT GROUP|- TOPIC…
//	  prints the first COUNT records (see parseRecord)
//	transform ADDRESS [-P key=value]… COUNT GROUP FROM TO ID
//	  copies COUNT records between topics in transactions that include the
//	  group's offsets; each transaction is aborted once before it is committed
//	relay ADDRESS [-P key=value]… GROUP FROM TO ID
//	  like transform, but survives broker failures and runs until standard input is closed
//	join ADDRESS [-P key=value]… GROUP TOPIC…
//	  consumes in a group until standard input is closed; prints "assigned",
//	  "revoked" and "record" lines
//	admin ADDRESS [-P key=value]… TOPIC NEW-TOPIC GROUP
//	  performs the operations described at AdminLines
//
// Output fields are separated by tabs.
type driver struct {
	name string
	cmd  func(t testing.TB, args ...string) *exec.Cmd
}

// Java returns the Java client of the pinned release. env holds additional KEY=value environment variables for its JVM.
func Java(env ...string) Client { return javaDriver("java", "broker", env...) }

// OldJava returns the Java client of Kafka 3.1.
func OldJava() Client { return javaDriver("java-3.1", "old") }

func javaDriver(name, profile string, env ...string) driver {
	return driver{name, func(t testing.TB, args ...string) *exec.Cmd {
		file(t, "java/target/driver-"+profile, "the Java driver")
		cmd := java(t, profile, "Driver", args...)
		cmd.Env = append(cmd.Environ(), env...)
		return cmd
	}}
}

// Librdkafka returns librdkafka, driven through its Python binding.
func Librdkafka() Client {
	return driver{"librdkafka", func(t testing.TB, args ...string) *exec.Cmd {
		python := file(t, "python/venv/bin/python", "librdkafka's Python binding")
		script := file(t, "python/driver.py", "the Python driver")
		return exec.CommandContext(context.WithoutCancel(t.Context()), python, append([]string{script}, args...)...)
	}}
}

// Releases returns the earlier releases of the Java client and of librdkafka that test/e2e/compat/releases.txt lists.
func Releases(t testing.TB) (clients []Client) {
	t.Helper()
	list, err := os.ReadFile(file(t, "releases.txt", "the list of client releases"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(list)) {
		family, version, _ := strings.Cut(strings.TrimSpace(line), " ")
		name := family + "-" + version
		if family == "java" {
			clients = append(clients, javaDriver(name, name))
			continue
		}
		clients = append(clients, driver{name, func(t testing.TB, args ...string) *exec.Cmd {
			python := file(t, "../../../bin/tools/python/bin/python", "Python (DEPS=versions)")
			script := file(t, "python/driver.py", "the Python driver")
			cmd := exec.CommandContext(context.WithoutCancel(t.Context()), python, append([]string{script}, args...)...)
			cmd.Env = append(cmd.Environ(), "PYTHONPATH="+file(t, "python/target/"+version, name+" (DEPS=versions)"))
			return cmd
		}})
	}
	return clients
}

// KafkaJS returns kafkajs, running on Node.js.
func KafkaJS() Client {
	return driver{"kafkajs", func(t testing.TB, args ...string) *exec.Cmd {
		file(t, "kafkajs/node_modules/kafkajs", "kafkajs")
		script := file(t, "kafkajs/driver.js", "the kafkajs driver")
		return exec.CommandContext(context.WithoutCancel(t.Context()), command(t, "node"), append([]string{script}, args...)...)
	}}
}

// Relay starts a client that copies the new records of a topic in transactions, each of which is aborted once first. It
// keeps running through broker failures until stop is called.
func Relay(t testing.TB, c Client, address string, w Transformation) (stop func()) {
	t.Helper()
	d, ok := c.(driver)
	if !ok {
		return franzRelay(t, address, w)
	}
	p := d.start(t, "relay", address, nil, w.Group, w.From, w.To, w.TransactionalID)
	d.logOnFailure(t, p)
	return func() {
		t.Helper()
		p.Stdin.Close()
		if code := p.Wait(t, clientTimeout); code != 0 {
			t.Errorf("%s exited with code %d", d.name, code)
		}
	}
}

// StartTransform starts a client that copies records like Client.Transform until the test ends; w.Count is ignored. Unlike with Relay,
// the Java client and librdkafka exit at the first error that reaches the application.
func StartTransform(t testing.TB, c Client, address string, w Transformation) {
	t.Helper()
	d, ok := c.(driver)
	if !ok {
		t.Cleanup(franzRelay(t, address, w))
		return
	}
	d.logOnFailure(t, d.start(t, "transform", address, nil, strconv.Itoa(math.MaxInt32), w.Group, w.From, w.To, w.TransactionalID))
}

func (d driver) logOnFailure(t testing.TB, p *Process) {
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s stderr:\n%s", d.name, tail(p.Stderr.String(), 8000))
		}
	})
}

// KafkaGo returns segmentio/kafka-go. It sends only values, ignores props, and supports the produce and join commands.
func KafkaGo() Client { return goDriver("kafka-go", "driver", "kafka-go") }

// Sarama returns IBM/sarama. It is like KafkaGo but also supports send and transform.
func Sarama() Client { return goDriver("sarama", "driver", "sarama") }

// OldSarama returns Sarama 1.45.0, the last release that leaves the largest timestamp of a batch at -1. It does not support transform.
func OldSarama() Client { return goDriver("sarama-1.45.0", "driver-old", "sarama") }

func goDriver(name, binary, library string) driver {
	return driver{name, func(t testing.TB, args ...string) *exec.Cmd {
		program := file(t, "golang/target/"+binary, "the Go client driver")
		return exec.CommandContext(context.WithoutCancel(t.Context()), program, append([]string{library}, args...)...)
	}}
}

func (d driver) Name() string { return d.name }

func (d driver) Produce(t testing.TB, address string, to []Target, records []Record, props ...string) []Ack {
	t.Helper()
	var in strings.Builder
	for _, r := range records {
		in.WriteString(r.input() + "\n")
	}
	var targets []string
	for _, target := range to {
		targets = append(targets, target.Topic+":"+target.Codec)
	}
	var acks []Ack
	for _, f := range d.run(t, in.String(), "produce", address, props, targets...) {
		if f[0] == "error" {
			acks = append(acks, Ack{Err: strings.Join(f[1:], ": ")})
			continue
		}
		partition, err := strconv.ParseInt(f[1], 10, 32)
		offset, err2 := strconv.ParseInt(f[2], 10, 64)
		if err != nil || err2 != nil {
			t.Fatalf("%s: invalid acknowledgement: %q", d.name, f)
		}
		acks = append(acks, Ack{Topic: f[0], Partition: int32(partition), Offset: offset})
	}
	return acks
}

func (d driver) Consume(t testing.TB, address, group string, topics []string, count int, props ...string) []Record {
	t.Helper()
	AwaitEviction(t, address, topics...)
	if group == "" {
		group = "-"
	}
	args := append([]string{strconv.Itoa(count), group}, topics...)
	var records []Record
	for _, f := range d.run(t, "", "consume", address, props, args...) {
		r, err := parseRecord(strings.Join(f, "\t"))
		if err != nil {
			t.Fatalf("%s: %v", d.name, err)
		}
		records = append(records, r)
	}
	return records
}

func (d driver) Transform(t testing.TB, address string, w Transformation, props ...string) {
	t.Helper()
	d.run(t, "", "transform", address, props, strconv.Itoa(w.Count), w.Group, w.From, w.To, w.TransactionalID)
}

// run runs a command to completion and returns the fields of each output line.
func (d driver) run(t testing.TB, stdin, command, address string, props []string, args ...string) [][]string {
	t.Helper()
	p := d.start(t, command, address, props, args...)
	go func() {
		fmt.Fprint(p.Stdin, stdin)
		p.Stdin.Close()
	}()
	if code := p.Wait(t, clientTimeout); code != 0 {
		t.Fatalf("%s %s exited with code %d:\n%s\n%s", d.name, command, code, tail(p.Stdout.String(), 2000), tail(p.Stderr.String(), 4000))
	}
	var lines [][]string
	for line := range strings.Lines(p.Stdout.String()) {
		lines = append(lines, strings.Split(strings.TrimSuffix(line, "\n"), "\t"))
	}
	return lines
}

func (d driver) start(t testing.TB, command, address string, props []string, args ...string) *Process {
	t.Helper()
	all := []string{command, address}
	for _, p := range props {
		all = append(all, "-P", p)
	}
	return start(t, d.cmd(t, append(all, args...)...))
}
