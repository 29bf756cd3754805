package lab

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/service/console/view"
)

// request is sent by another `brolga lab` process. An empty verb only queries the state.
type request struct {
	Verb   view.LabVerb `json:"verb,omitempty"`
	Broker int32        `json:"broker,omitempty"`
	Name   string       `json:"name,omitempty"` // a part of the demo, instead of Broker
}

type response struct {
	Error   string           `json:"error,omitempty"`
	Brokers []view.LabBroker `json:"brokers"`
	Demo    []view.DemoPart  `json:"demo,omitempty"`
	Console string           `json:"console,omitempty"`
}

// control serves the socket in the lab's directory, which only its owner can use.
type control struct {
	lab      *Lab
	path     string
	listener net.Listener
	stop     context.CancelFunc
	serving  sync.WaitGroup
}

// listenControl opens the socket. It fails if the lab is already running.
func listenControl(dir string, lab *Lab) (*control, error) {
	path := socketPath(dir)
	if conn, err := net.Dial("unix", path); err == nil {
		conn.Close()
		return nil, fmt.Errorf("A lab is already running in %s; see `brolga lab status`", dir)
	}

	// Nobody is listening, so a socket that exists was left behind by a lab that was killed.
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	listener, err := net.Listen("unix", path)
	if err != nil {
		return nil, fmt.Errorf("Failed to open the lab's control socket: %w", err)
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, listener.Close())
	}

	ctx, stop := context.WithCancel(context.Background())
	c := &control{lab: lab, path: path, listener: listener, stop: stop}
	c.serving.Add(1)
	go c.runAccept(ctx)
	return c, nil
}

func (c *control) runAccept(ctx context.Context) {
	defer c.serving.Done()
	for {
		conn, err := c.listener.Accept()
		if err != nil {
			return
		}
		c.serving.Add(1)
		go c.runConn(ctx, conn)
	}
}

// runConn handles one request.
func (c *control) runConn(ctx context.Context, conn net.Conn) {
	defer c.serving.Done()
	defer conn.Close()

	_ = conn.SetReadDeadline(time.Now().Add(5 * time.Second))
	line, err := bufio.NewReaderSize(conn, 4<<10).ReadSlice('\n')
	if err != nil {
		return
	}

	var req request
	resp := response{Console: c.lab.o.Console}
	if err := json.Unmarshal(line, &req); err != nil {
		resp.Error = "Malformed control request"
	} else if err := c.perform(ctx, req); err != nil {
		resp.Error = err.Error()
	}

	resp.Brokers, resp.Demo = c.lab.Brokers(), c.lab.Demo()
	_ = json.NewEncoder(conn).Encode(resp) // the client may have disconnected
}

func (c *control) perform(ctx context.Context, req request) error {
	switch {
	case req.Verb == "":
		return nil
	case req.Name != "":
		return c.lab.ControlDemo(ctx, req.Name, req.Verb)
	}
	return c.lab.Control(ctx, req.Broker, req.Verb)
}

func (c *control) close() {
	c.stop()
	c.listener.Close()
	c.serving.Wait()
	_ = os.Remove(c.path) // the listener has usually removed it already
}

// send sends a request to the running lab in a directory.
func send(dir string, req request) (response, error) {
	conn, err := net.Dial("unix", socketPath(dir))
	if err != nil {
		return response{}, fmt.Errorf("No lab is running in %s; start one with `brolga lab`", dir)
	}
	defer conn.Close()

	if err := json.NewEncoder(conn).Encode(req); err != nil {
		return response{}, err
	}

	var resp response
	if err := json.NewDecoder(conn).Decode(&resp); err != nil {
		return response{}, errors.New("The lab closed the connection without responding")
	}
	if resp.Error != "" {
		return resp, errors.New(resp.Error)
	}
	return resp, nil
}
