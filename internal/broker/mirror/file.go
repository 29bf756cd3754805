package mirror

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/pattern"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Conn is one connection to a source broker, with the methods of peer.Conn. It never reconnects, because a new connection could
// lead to another cluster or another log.
type Conn interface {
	RoundTrip(req wire.Request, newestVersion int16, resp wire.Message) error
	Serves(key int16) (lowest, highest int16, ok bool)
	Close() error
}

// Source is the content of a connection file.
type Source struct {
	// Addresses are the bootstrap servers.
	Addresses []string
	// Topics and Groups are regular expressions for the names that may be copied.
	Topics, Groups []string
	// Connect returns a connection that is opened by its first request. For buffer and charge, see peer.Options.
	Connect func(address string, buffer func(size int) ([]byte, error), charge func(elements int) error) (Conn, error)
}

// Files reads connection files from mirror.config.dir.
type Files struct {
	Dir string
	// System reads the files and what they refer to.
	System config.Sources
	// Dial opens a TCP connection.
	Dial peer.Dial
}

const (
	connectTimeout = 5 * time.Second
	// requestTimeout is how long a connection may be silent, unless the file sets request.timeout.ms.
	requestTimeout = 10 * time.Second
)

var errSessionEnded = errors.New("the connection's session has ended")

// Load reads the file of a mirror. Its errors quote no values that could be secret.
func (f Files) Load(name string) (*Source, error) {
	if metadata.InvalidTopicNameReason(name) != "" {
		return nil, errors.New("invalid mirror name: use up to 249 letters, digits, dots, underscores and dashes")
	}
	if f.Dir == "" {
		return nil, fmt.Errorf("mirror.config.dir is not set: on every broker, set it to a directory that contains %s.properties", name)
	}

	path := filepath.Join(f.Dir, name+".properties")
	text, err := f.System.File(path)
	if err != nil {
		return nil, fmt.Errorf("failed to read the connection file, which every broker needs: %w", err)
	}

	source, err := f.parse(name, text)
	if err != nil {
		return nil, fmt.Errorf("invalid %s: %w", path, err)
	}
	return source, nil
}

func (f Files) parse(name string, text []byte) (*Source, error) {
	props, err := config.Parse(bytes.NewReader(text))
	if err != nil {
		return nil, err
	}

	if props, err = props.Resolve(f.System); err != nil {
		return nil, err
	}

	source := &Source{
		Topics: config.SplitPatterns(props[adminapi.MirrorTopicsKey]),
		Groups: config.SplitPatterns(props[adminapi.MirrorGroupsKey]),
	}
	// The list of groups may be empty, but must be present.
	listsTopics := strings.Join(source.Topics, "") != ""
	_, listsGroups := props[adminapi.MirrorGroupsKey]
	if !listsTopics || !listsGroups {
		return nil, fmt.Errorf("it must list what may be copied; to permit everything, add %s=.* and %s=.*",
			adminapi.MirrorTopicsKey, adminapi.MirrorGroupsKey)
	}

	for _, address := range config.SplitList(props["bootstrap.servers"]) {
		if _, rest, hasProtocol := strings.Cut(address, "://"); hasProtocol {
			address = rest
		}
		if _, _, err := net.SplitHostPort(address); err != nil {
			return nil, errors.New("bootstrap.servers must be a list of host:port")
		}
		source.Addresses = append(source.Addresses, address)
	}
	if len(source.Addresses) == 0 {
		return nil, errors.New("bootstrap.servers is missing")
	}

	opts := peer.Options{
		ClientID: cmp.Or(props["client.id"], "brolga-mirror-"+name), SoftwareName: wire.AdminSoftwareName, Negotiate: true, Repeatable: true,
		ConnectTimeout: connectTimeout, RequestTimeout: requestTimeout,
	}

	if value, set := props["request.timeout.ms"]; set {
		ms, err := strconv.ParseInt(strings.TrimSpace(value), 10, 32)
		if err != nil || millis(ms) < 2*fetchWait { // an idle fetch is silent for fetchWait
			return nil, errors.New("request.timeout.ms must be at least 1000")
		}
		opts.RequestTimeout = millis(ms)
	}

	source.Connect = func(address string, buffer func(int) ([]byte, error), charge func(int) error) (Conn, error) {
		dial, err := f.dialer(props, opts.ClientID)
		if err != nil {
			return nil, fmt.Errorf("invalid %s.properties: %w", name, err)
		}

		own := opts // connections are opened concurrently
		own.Buffer, own.Charge = buffer, charge
		return newSingleConn(own, address, dial), nil
	}
	return source, nil
}

// singleConn dials only once. Close also abandons that dial, so that a frozen source cannot delay the broker's shutdown.
type singleConn struct {
	*peer.Conn
	cancel context.CancelFunc
}

func newSingleConn(opts peer.Options, address string, dial peer.Dial) singleConn {
	ctx, cancel := context.WithCancel(context.Background())
	used := false
	opts.Dial = func(address string, timeout time.Duration) (net.Conn, error) {
		if used {
			return nil, errSessionEnded
		}
		used = true

		// dial cannot be interrupted. If Close comes first, the goroutine closes the connection that nobody receives.
		var conn net.Conn
		dialed := make(chan error)
		go func() {
			var err error
			conn, err = dial(address, timeout)
			select {
			case dialed <- err:
			case <-ctx.Done():
				if err == nil {
					conn.Close()
				}
			}
		}()

		select {
		case err := <-dialed:
			return conn, err
		case <-ctx.Done():
			return nil, peer.ErrClosed
		}
	}
	return singleConn{peer.NewConn(opts, func() (string, bool) { return address, true }), cancel}
}

// Close implements Conn.
func (c singleConn) Close() error {
	c.cancel()
	return c.Conn.Close()
}

// dialer returns a function that connects with the file's TLS and SASL settings. It does not use the JAAS file in KAFKA_OPTS, whose
// credentials are for this broker's own cluster.
func (f Files) dialer(props config.Properties, clientID string) (peer.Dial, error) {
	host := clientsecurity.OperatorHost()
	host.ReadFile = f.System.File

	settings, err := clientsecurity.Translate(props, host)
	if err != nil {
		return nil, err
	}
	if settings.Login != nil && settings.Login.DelegationToken {
		return nil, errors.New("a mirror cannot use a delegation token: create a user for it")
	}

	security := peer.Security{ClientID: clientID, Login: settings.Login}
	if settings.TLS != nil {
		security.TLS = settings.TLS.Client
	}
	return security.Wrap(f.Dial), nil
}

// filter matches the names that one of its expressions matches entirely.
type filter []*regexp.Regexp

// newFilter compiles expressions, which share one limit on their cost.
func newFilter(exprs []string) (compiled filter, _ error) {
	budget := pattern.Budget(pattern.MaxCost)
	for _, expr := range exprs {
		var re *regexp.Regexp
		_, err := budget.Parse(expr)
		if err == nil {
			re, err = pattern.Compile("^(?:" + expr + ")$")
		}
		if err != nil {
			return nil, wire.Errorf(wire.InvalidRequest, "Invalid filter %.100q: %v. Use a regular expression, such as 'orders.*'.", expr, err)
		}
		compiled = append(compiled, re)
	}
	return compiled, nil
}

func (f filter) matches(name string) bool {
	return slices.ContainsFunc(f, func(re *regexp.Regexp) bool { return re.MatchString(name) })
}

// selects is like matches, but an empty filter selects everything.
func (f filter) selects(name string) bool { return len(f) == 0 || f.matches(name) }
