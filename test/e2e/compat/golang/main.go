//go:build ignore

// Command driver runs client libraries for tests.
package main

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"io"
	"math"
	"os"
	"strconv"
	"strings"
	"sync"
)

// library implements the commands with one client library.
type library struct {
	// produce sends values to a topic and prints where each was stored.
	produce func(address, topic, codec string, values [][]byte) error
	// send sends each line of standard input with one idempotent producer.
	send func(address, topic string) error
	// join consumes as a group member until done is closed.
	join func(address, group string, topics []string, done <-chan struct{}) error
	// relay copies records in transactions until done is closed or count records are copied.
	relay func(address string, w transformation, count int, done <-chan struct{}) error
}

// transformation describes the group, topics and transactional ID of a relay.
type transformation struct{ group, from, to, id string }

var libraries = map[string]*library{
	"kafka-go": {produce: produceKafkaGo, join: joinKafkaGo},
	"sarama":   {produce: produceSarama, send: sendSarama, join: joinSarama},
}

func main() {
	lib, known := libraries[os.Args[1]]
	if !known || len(os.Args) < 5 {
		fatal(fmt.Errorf("usage: driver kafka-go|sarama produce|send|join|transform|relay ADDRESS …"))
	}
	if err := run(lib, os.Args[2], os.Args[3], os.Args[4:]); err != nil {
		fatal(err)
	}
}

func fatal(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

func run(lib *library, command, address string, args []string) error {
	switch command {
	case "produce":
		values, err := inputValues()
		if err != nil {
			return err
		}
		for _, target := range args {
			topic, codec, _ := strings.Cut(target, ":")
			if err := lib.produce(address, topic, codec, values); err != nil {
				printFields("error", "produce", err)
			}
		}
		return nil
	case "send":
		return lib.send(address, args[0])
	case "join":
		return lib.join(address, args[0], args[1:], inputEnds())
	case "relay":
		return lib.relay(address, transformation{args[0], args[1], args[2], args[3]}, math.MaxInt, inputEnds())
	case "transform":
		count, err := strconv.Atoi(args[0])
		if err != nil {
			return err
		}
		return lib.relay(address, transformation{args[1], args[2], args[3], args[4]}, count, nil)
	}
	return fmt.Errorf("unknown command %s", command)
}

// inputEnds returns a channel that is closed when standard input reaches EOF.
func inputEnds() <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, _ = io.Copy(io.Discard, os.Stdin)
	}()
	return done
}

// inputValues reads records from standard input and returns their values. The tests of these libraries need no other
// fields.
func inputValues() ([][]byte, error) {
	var values [][]byte
	in := bufio.NewScanner(os.Stdin)
	for in.Scan() {
		fields := strings.Split(in.Text(), "\t")
		value, err := base64.StdEncoding.DecodeString(fields[3])
		if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, in.Err()
}

var printMu sync.Mutex

// printFields prints a line with tab-separated fields.
func printFields(fields ...any) {
	printMu.Lock()
	defer printMu.Unlock()
	for i, f := range fields {
		if i > 0 {
			fmt.Print("\t")
		}
		fmt.Print(f)
	}
	fmt.Println()
}

func printRecord(topic string, partition int32, offset, timestamp int64, key, value []byte) {
	printFields("record", topic, partition, offset, timestamp, encode(key), encode(value), "")
}

// encode returns a value in base64, or a dash for null.
func encode(b []byte) string {
	if b == nil {
		return "-"
	}
	return base64.StdEncoding.EncodeToString(b)
}
