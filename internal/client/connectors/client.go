package connectors

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/web"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

// Cluster is a Kafka Connect cluster, reached through any one of its workers.
type Cluster struct {
	Name     string
	URL      string // without credentials
	User     string // for basic authentication, or ""
	Password string
	// TLS holds the Java client properties from which the caller builds Transport. Both may be nil.
	TLS       map[string]string
	Transport http.RoundTripper
}

// Parse parses the address of a Connect cluster: a URL with optional credentials and an optional name prefix, as in
// "etl=https://user:password@connect:8083".
func Parse(s string) (Cluster, error) {
	name, address, named := strings.Cut(s, "=")
	if !named || strings.Contains(name, ":") { // without a name, the "=" is a part of the URL
		name, address = "", s
	}

	parsed, ok := web.ParseURL(address)
	if !ok {
		return Cluster{}, errors.New("invalid Connect cluster address: expected http://host:port or name=http://host:port")
	}

	cluster := Cluster{Name: name, User: parsed.User.Username()}
	cluster.Password, _ = parsed.User.Password()
	if cluster.Name == "" {
		cluster.Name = parsed.Host
	}
	parsed.User = nil
	cluster.URL = strings.TrimSuffix(parsed.String(), "/")
	return cluster, nil
}

// ParseList parses a comma-separated list of addresses in the format accepted by Parse.
func ParseList(s string) ([]Cluster, error) {
	var all []Cluster
	for one := range strings.SplitSeq(s, ",") {
		if one = strings.TrimSpace(one); one == "" {
			continue
		}
		c, err := Parse(one)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

// Error is an error response from a Connect worker.
type Error struct {
	Status  int
	Message string
}

func (e *Error) Error() string { return e.Message }

// Worker is the response of a worker's root endpoint.
type Worker struct {
	Version   string `json:"version"`
	ClusterID string `json:"kafka_cluster_id"`
}

// Connector is a connector with its tasks.
type Connector struct {
	Info struct {
		Config map[string]string `json:"config"`
		Type   string            `json:"type"`
	} `json:"info"`
	Status struct {
		Connector Task   `json:"connector"`
		Tasks     []Task `json:"tasks"`
		Type      string `json:"type"`
	} `json:"status"`
}

// Task is the state of a task, or of the connector itself.
type Task struct {
	ID     int    `json:"id"`
	State  string `json:"state"` // RUNNING, PAUSED, STOPPED, FAILED, UNASSIGNED, RESTARTING
	Worker string `json:"worker_id"`
	Trace  string `json:"trace"`
}

// Worker returns the version and Kafka cluster ID of the worker that handles the request.
func (c Cluster) Worker(ctx context.Context) (w Worker, err error) {
	err = c.do(ctx, Request{Method: http.MethodGet, Path: "/"}, &w)
	return w, err
}

// List returns all connectors by name.
func (c Cluster) List(ctx context.Context) (all map[string]Connector, err error) {
	err = c.do(ctx, Request{Method: http.MethodGet, Path: "/connectors?expand=status&expand=info"}, &all)
	return all, err
}

// Request is a request to a worker.
type Request struct {
	Method, Path string
	Body         any // encoded as JSON, unless it is nil
}

// pathOf returns the path of a connector, whose name may be "..".
func pathOf(connector string) string { return "/connectors/" + schemaclient.Escape(connector) }

// Restart returns the request that restarts a connector and its tasks, or only the failed ones.
func Restart(connector string, onlyFailed bool) Request {
	return Request{
		Method: http.MethodPost,
		Path:   pathOf(connector) + "/restart?includeTasks=true&onlyFailed=" + strconv.FormatBool(onlyFailed),
	}
}

// RestartTask returns the request that restarts one task.
func RestartTask(connector string, task int) Request {
	return Request{Method: http.MethodPost, Path: fmt.Sprintf("%s/tasks/%d/restart", pathOf(connector), task)}
}

// Put returns the request that applies verb (pause, resume or stop) to a connector.
func Put(connector, verb string) Request {
	return Request{Method: http.MethodPut, Path: pathOf(connector) + "/" + verb}
}

// Do sends a request that changes a connector.
func (c Cluster) Do(ctx context.Context, r Request) error { return c.do(ctx, r, nil) }

const (
	timeout = 15 * time.Second
	// validationTimeout applies to requests with a configuration, which a plug-in may test against an external system.
	validationTimeout = time.Minute
)

// do sends a request and decodes the JSON response into result, unless that is nil. A status of 300 or more is returned as an *Error.
func (c Cluster) do(ctx context.Context, request Request, result any) (err error) {
	limit := timeout
	var body []byte
	if request.Body != nil {
		limit = validationTimeout
		if body, err = json.Marshal(request.Body); err != nil {
			return err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, request.Method, c.URL+request.Path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	req.Header.Set("Accept", "application/json")
	if c.User != "" {
		req.SetBasicAuth(c.User, c.Password)
	}

	// SetMemoryLimit with a negative argument only returns the current limit.
	client := web.NewClient(web.LimitedTransport{
		Next: c.Transport, MaxBytes: min(64<<20, debug.SetMemoryLimit(-1)/32), System: "Kafka Connect",
		Advice: "check its URL, or raise the console's memory limit, which allows up to 64 MiB",
	}, 0, web.FollowReads)
	resp, err := client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	b, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}

	if resp.StatusCode >= http.StatusMultipleChoices {
		var errorBody struct {
			Message string `json:"message"`
		}
		if json.Unmarshal(b, &errorBody) != nil || errorBody.Message == "" {
			errorBody.Message = resp.Status
		}
		return &Error{Status: resp.StatusCode, Message: errorBody.Message}
	}

	if result == nil {
		return nil
	}
	if err := json.Unmarshal(b, result); err != nil {
		return fmt.Errorf("invalid Kafka Connect response: %w", err)
	}
	return nil
}
