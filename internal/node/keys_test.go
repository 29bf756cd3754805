package node

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/config"
)

// TestEveryKey covers all configuration keys. For each key there must be a check of its
// effect, an error when it is set, or a log line that names it as having no effect.
func TestEveryKey(t *testing.T) {
	t.Parallel()
	followed := map[string]bool{} // through the settings of topics
	for _, d := range config.TopicDefs() {
		for _, key := range d.Synonyms {
			followed[key] = true
		}
	}
	var idle []config.Def
	for _, d := range config.BrokerDefs() {
		_, without := config.NoEffect(d.Name)
		proof := keyProofs[d.Name]
		switch {
		case without && proof != nil:
			t.Errorf("%s has a proof of its effect and is among those without", d.Name)
		case proof != nil:
			t.Run(d.Name, func(t *testing.T) {
				t.Parallel()
				proof(t, d.Name)
			})
		case without:
			idle = append(idle, d)
		case !followed[d.Name]:
			t.Errorf("%s: nothing proves that it does what it says", d.Name)
		}
	}
	for _, key := range []string{"max.connections", "max.connection.creation.rate"} {
		t.Run(key+" of one listener", func(t *testing.T) { limits("7")(t, "listener.name.plaintext."+key) })
	}
	t.Run("without effect", func(t *testing.T) { mustTellIdle(t, idle) })
	t.Run("without effect and read", func(t *testing.T) { mustNotBeRead(t, idle) })
	t.Run("defaults of topics", mustReachTopics)
}

// mustTellIdle checks that the log names each key that was set and has no effect.
func mustTellIdle(t *testing.T, idle []config.Def) {
	var set []string
	for _, d := range idle {
		value := d.Default
		switch {
		case d.Name == "early.start.listeners":
			value = "PLAINTEXT"
		case d.Null && (d.Type == config.Int || d.Type == config.Long || d.Type == config.Short):
			value = "1"
		case d.Null:
			value = "x"
		}
		set = append(set, d.Name+"="+value)
	}
	n := start(t, t.TempDir(), set...)
	defer n.stop()
	var told []string
	for line := range strings.Lines(n.text.String()) {
		if _, names, ok := strings.Cut(line, "keys without effect, because "); ok {
			_, names, _ = strings.Cut(names, ": ")
			names, _, _ = strings.Cut(names, " (brolga)")
			told = append(told, strings.Split(strings.TrimSpace(names), ", ")...)
		}
	}
	for _, s := range set {
		if name, _, _ := strings.Cut(s, "="); !slices.Contains(told, name) {
			t.Errorf("the log does not say that %s has no effect", name)
		}
	}
}

// mustReachTopics checks that each broker key with a corresponding topic config affects topics
// that do not set it. If the key is dynamic, this must also work at run time.
func mustReachTopics(t *testing.T) {
	other := map[string]string{
		"log.cleanup.policy": "compact", "compression.type": "gzip", "log.message.timestamp.type": "LogAppendTime",
		"log.segment.bytes": "1048577", "log.cleaner.min.cleanable.ratio": "0.75", "log.remote.copy.lag.ms": "7", "log.remote.copy.lag.bytes": "7",
	}
	n := start(t, t.TempDir())
	defer n.stop()
	admin := n.client()
	must(admin.CreateTopic(limit(t), 1, 1, nil, "t"))(t)
	settings := func() string { return fmt.Sprint(n.topicSettings(n.publisher.Image(), "t")) }
	alter := func(op kadm.IncrementalOp, key, value string) {
		t.Helper()
		for _, r := range must(admin.AlterBrokerConfigs(limit(t), []kadm.AlterConfig{{Op: op, Name: key, Value: &value}}))(t) {
			if r.Err != nil {
				t.Errorf("%s=%s: %v %s", key, value, r.Err, r.ErrMessage)
			}
		}
	}
	before := settings()
	for _, topic := range config.TopicDefs() {
		for _, key := range topic.Synonyms {
			d, _ := config.Broker(key)
			value := other[key]
			switch {
			case value != "":
			case d.Type == config.Boolean:
				value = map[string]string{"true": "false", "false": "true"}[d.Default]
			default:
				value = "7"
			}
			if d.Update == config.ReadOnly {
				if static := must(config.Load(config.Standalone(), []string{key + "=" + value}))(t); fmt.Sprint(config.ResolveTopic(nil, static.Lookup)) == before {
					t.Errorf("%s=%s in the file changes no topic", key, value)
				}
				continue
			}
			alter(kadm.SetConfig, key, value)
			if settings() == before {
				t.Errorf("%s=%s changes no topic", key, value)
			}
			if key == "min.insync.replicas" {
				alter(kadm.SetConfig, key, "1") // cannot be deleted
			} else {
				alter(kadm.DeleteConfig, key, "")
			}
		}
	}
}

// proof checks the effect of a key.
type proof func(t *testing.T, key string)

// refused checks that a value is rejected with an error message.
func refused(value, sentence string, more ...string) proof {
	return func(t *testing.T, key string) {
		_, err := config.Load(config.Standalone(), append(more, key+"="+value))
		if err == nil || !strings.Contains(err.Error(), sentence) {
			t.Errorf("%s=%s: %v, want %q", key, value, err, sentence)
		}
	}
}

// reaches checks that a package gets another value than the default. The package has its own
// tests for the effect.
func reaches(value string, room func(*config.Static) any, more ...string) proof {
	return func(t *testing.T, key string) {
		load := func(overrides ...string) string {
			return fmt.Sprintf("%+v", room(must(config.Load(config.Standalone(), append(overrides, more...)))(t)))
		}
		if before, after := load(), load(key+"="+value); before == after {
			t.Errorf("%s=%s changes nothing: %s", key, value, before)
		}
	}
}

// shows checks the behaviour of a node that is started with the key.
func shows(value string, check func(t *testing.T, n *running), more ...string) proof {
	return func(t *testing.T, key string) {
		dir := t.TempDir()
		n := start(t, dir, append(more, key+"="+strings.ReplaceAll(value, "DIR", filepath.Dir(dir)))...)
		defer n.stop()
		check(t, n)
	}
}
