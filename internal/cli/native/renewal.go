package native

import (
	"maps"
	"os"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/connection"
)

// Renewal reads the connection settings of a long-running command again, so that its secrets can be replaced. It is safe for concurrent
// use.
type Renewal struct {
	first Call

	mu     sync.Mutex
	latest *Call
}

// Renewal must be called once the cluster has been reached.
func (c *Call) Renewal() *Renewal {
	r := &Renewal{first: *c, latest: c}
	r.first.rereading, r.first.registryFinder, r.first.closers = true, nil, nil
	return r
}

// Latest returns the call with the current contents of its files, which is the same as last time unless they have changed. It ignores
// settings that are invalid, or are meant for other brokers or another kind of connection, as after a change of the current profile.
func (r *Renewal) Latest() *Call {
	r.mu.Lock()
	defer r.mu.Unlock()
	fresh := r.first
	if file := fresh.Target.CommandConfig; (file != "" && !IsRegularFile(file)) || fresh.Resolve(false) != nil {
		return r.latest
	}

	was, now := r.latest.Target.Props, fresh.Target.Props
	for _, key := range []string{serversKey, registryKey, "security.protocol", "sasl.mechanism"} {
		if was[key] != now[key] {
			return r.latest
		}
	}
	if !maps.Equal(was, now) {
		r.latest = &fresh
	}
	return r.latest
}

// KafkaOptions is like Call.KafkaOptions, but each new connection has the latest secrets.
func (r *Renewal) KafkaOptions() ([]kgo.Opt, error) {
	security, err := connection.RenewingSecurityOptions(func() connection.Props { return r.Latest().Target.Props }, r.first.wrapDial)
	return r.first.optionsWith(security), err
}

// IsRegularFile reports whether a path can be read again, unlike a pipe or a terminal.
func IsRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// remember keeps a secret for a Renewal, which can neither ask for it nor read a pipe again.
func (c *Call) remember(variable, secret string) string {
	if c.secrets == nil {
		c.secrets = map[string]string{}
	}
	c.secrets[variable] = secret
	return secret
}
