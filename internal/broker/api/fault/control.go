package fault

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"
)

const maxCommandBytes = 64 << 10

// Nodes stops and starts the nodes with the given IDs, or all nodes if there are none.
type Nodes interface {
	Stop(ids ...int) error
	Start(ctx context.Context, ids ...int) error
	Restart(ctx context.Context, ids ...int) error
}

// command is a line of the control protocol, which docs/reference/test-brokers.md describes.
type command struct {
	Op    string          `json:"op"`
	ID    int             `json:"id"`
	Fault json.RawMessage `json:"fault"`
	Nodes []int           `json:"nodes"`
}

type status struct {
	ID        int `json:"id"`
	Hits      int `json:"hits"`
	Remaining int `json:"remaining"`
}

// Serve reads one JSON command per line and writes one line in reply to each, until the commands end.
func (in *Injector) Serve(ctx context.Context, commands io.Reader, replies io.Writer, nodes Nodes) error {
	s := session{injector: in, nodes: nodes}
	lines := bufio.NewReaderSize(commands, maxCommandBytes)
	out := json.NewEncoder(replies)
	out.SetEscapeHTML(false) // the jar does not decode such escapes

	for {
		line, tooLong, err := lines.ReadLine()
		// The rest of an overlong line is discarded, so that it gets exactly one reply.
		for more := tooLong; more && err == nil; {
			_, more, err = lines.ReadLine()
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}

		var reply any
		if tooLong {
			err = fmt.Errorf("invalid command: it is longer than %d bytes", maxCommandBytes)
		} else {
			reply, err = s.execute(ctx, line)
		}
		if err != nil {
			reply = map[string]string{"error": err.Error()}
		}

		if err := out.Encode(reply); err != nil {
			return err
		}
	}
}

// session is the state of one call to Serve.
type session struct {
	injector *Injector
	nodes    Nodes
	handles  []*Handle // the ID is the index plus 1
}

// execute runs one command and returns its reply.
func (s *session) execute(ctx context.Context, line []byte) (any, error) {
	var cmd command
	if err := decodeStrictly(line, &cmd); err != nil {
		return nil, fmt.Errorf("invalid command: %w", err)
	}
	if cmd.ID != 0 && cmd.Op != "status" && cmd.Op != "remove" { // a command that ignored it would apply to all nodes
		return nil, errors.New(`invalid command: only status and remove have an "id"; list the IDs of nodes in "nodes"`)
	}

	switch cmd.Op {
	case "stop":
		return struct{}{}, s.nodes.Stop(cmd.Nodes...)
	case "start":
		return struct{}{}, s.nodes.Start(ctx, cmd.Nodes...)
	case "restart":
		return struct{}{}, s.nodes.Restart(ctx, cmd.Nodes...)
	case "clear":
		s.injector.Clear()
		return struct{}{}, nil
	case "inject":
		rule, err := decodeRule(cmd.Fault)
		if err != nil {
			return nil, fmt.Errorf("invalid fault: %w", err)
		}
		handle, err := s.injector.Add(rule)
		if err != nil {
			return nil, err
		}
		s.handles = append(s.handles, handle)
		cmd.ID = len(s.handles)
	case "status", "remove":
		if cmd.ID < 1 || cmd.ID > len(s.handles) {
			return nil, fmt.Errorf("unknown fault %d", cmd.ID)
		}
	default:
		return nil, fmt.Errorf("unknown op %q: expected inject, status, remove, clear, stop, start or restart", cmd.Op)
	}

	// Only inject, status and remove get here, and each replies with the fault's status.
	handle := s.handles[cmd.ID-1]
	if cmd.Op == "remove" {
		handle.Remove()
	}
	hits, remaining := handle.Counts()
	return status{ID: cmd.ID, Hits: hits, Remaining: remaining}, nil
}

// decodeRule decodes the fault of an inject command. Injector.Add validates the rule.
func decodeRule(text []byte) (Rule, error) {
	var fields struct {
		API          string  `json:"api"`
		Topic        string  `json:"topic"`
		Partition    *int32  `json:"partition"`
		ClientID     string  `json:"clientId"`
		Group        string  `json:"group"`
		Count        int     `json:"count"`
		Error        any     `json:"error"` // a name or a number
		DelayMs      float64 `json:"delayMs"`
		DropResponse bool    `json:"dropResponse"`
	}
	fields.Count = 1
	if err := decodeStrictly(text, &fields); err != nil {
		return Rule{}, err
	}
	if fields.Count == 0 {
		return Rule{}, errCount // in a Rule, 0 would select the default of 1
	}

	rule := Rule{
		API: fields.API, Topic: fields.Topic, Partition: fields.Partition, ClientID: fields.ClientID, Group: fields.Group,
		Count: fields.Count, DropResponse: fields.DropResponse,
	}
	// The bounds prevent an overflow, and leave an invalid delay invalid.
	nanos := fields.DelayMs * float64(time.Millisecond)
	rule.Delay = time.Duration(min(max(nanos, -1), float64(maxDelay+1)))
	if fields.Error != nil {
		rule.Error = fmt.Sprint(fields.Error)
	}
	return rule, nil
}

// decodeStrictly rejects unknown fields, because a misspelled filter would select every request.
func decodeStrictly(text []byte, into any) error {
	if !json.Valid(text) {
		return errors.New("expected one JSON object")
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	return d.Decode(into)
}
