package node

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// keyTable lists the keys whose tests are not subtests of TestEveryKey. test/repo/mutation reads it too.
const keyTable = "testdata/key_tests.txt"

// TestEveryKey requires that each broker configuration key either has a test that fails when the key is ignored, or is
// declared to have no effect. "make explore PART=keys" verifies that these tests fail.
func TestEveryKey(t *testing.T) {
	t.Parallel()
	checks := map[string][]check{}
	for _, c := range slices.Concat(nodeKeys, securityKeys, logKeys, groupKeys, clusterKeys, tieringKeys, topicDefaultKeys()) {
		checks[c.key] = append(checks[c.key], c.check)
	}
	listed := listedKeys(t)
	for _, d := range config.BrokerDefs() {
		_, noEffect := config.NoEffect(d.Name)
		switch tested := checks[d.Name] != nil || listed[d.Name]; {
		case tested && noEffect:
			t.Errorf("%s has a test of its effect, but internal/model/config/no_effect.go says that it has none", d.Name)
		case !tested && !noEffect:
			t.Errorf("%s has no test: see internal/RECIPES.md", d.Name)
		}
	}
	for key, checks := range checks {
		t.Run(key, func(t *testing.T) {
			t.Parallel()
			for _, check := range checks {
				check(t, key)
			}
		})
	}
}

// listedKeys returns the keys in keyTable, and checks that their tests exist and need no build tag.
func listedKeys(t *testing.T) map[string]bool {
	keys := map[string]bool{}
	for line := range strings.Lines(string(must(os.ReadFile(keyTable))(t))) {
		f := strings.Fields(line)
		if len(f) == 0 || f[0] == "#" {
			continue
		}
		if _, known := config.Broker(f[0]); !known || len(f) != 3 {
			t.Fatalf("%s: got %q, want a broker key, a package and a test", keyTable, line)
		}
		files := must(filepath.Glob(filepath.Join("../../..", f[1], "*_test.go")))(t)
		if !slices.ContainsFunc(files, func(file string) bool {
			text := string(must(os.ReadFile(file))(t))
			return strings.Contains(text, "\nfunc "+f[2]+"(") && !strings.Contains(text, "//go:build ")
		}) {
			t.Errorf("%s: package %s has no test %s without a build tag", keyTable, f[1], f[2])
		}
		keys[f[0]] = true
	}
	return keys
}

// keysWithoutEffect returns the keys that are accepted and declared to have no effect.
func keysWithoutEffect() []config.Def {
	return slices.DeleteFunc(config.BrokerDefs(), func(d config.Def) bool {
		_, noEffect := config.NoEffect(d.Name)
		return !noEffect
	})
}

func TestKeysWithoutEffectAreLogged(t *testing.T) {
	t.Parallel()
	var set []string
	for _, d := range keysWithoutEffect() {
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
	var logged []string
	for line := range strings.Lines(n.text.String()) {
		if _, names, ok := strings.Cut(line, "keys that have no effect because "); ok {
			_, names, _ = strings.Cut(names, ": ")
			names, _, _ = strings.Cut(names, " (brolga)")
			logged = append(logged, strings.Split(strings.TrimSpace(names), ", ")...)
		}
	}
	for _, s := range set {
		if name, _, _ := strings.Cut(s, "="); !slices.Contains(logged, name) {
			t.Errorf("the log does not say that %s has no effect", name)
		}
	}
}

func TestKeysWithoutEffectAreNotRead(t *testing.T) {
	t.Parallel()
	keys := keysWithoutEffect()
	for _, pkg := range []string{"../launch/daemon", "node", "cluster/bootstrap", "server/security", "api", "server", "replica", "group",
		"txn", "controller", "../storage/logdir", "quorum"} {
		files := must(filepath.Glob("../" + pkg + "/*.go"))(t)
		if len(files) == 0 {
			t.Errorf("there is no package %s", pkg)
		}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			text := string(must(os.ReadFile(file))(t))
			for _, d := range keys {
				if strings.Contains(text, `"`+d.Name+`"`) {
					t.Errorf("%s reads %s, but internal/model/config/no_effect.go says that it has no effect", file, d.Name)
				}
			}
		}
	}
}

// keyCheck is a row of the tables in keys_*_test.go. A key may have several.
type keyCheck struct {
	key   string
	check check
}

// check tests the effect of a key.
type check func(t *testing.T, key string)

// withNode starts a node with key=value and more settings, and observes it. DIR in a setting
// stands for a temporary directory.
func withNode(value string, observe func(*testing.T, *testNode), more ...string) check {
	return func(t *testing.T, key string) {
		dir := t.TempDir()
		all := slices.Concat(more, []string{key + "=" + value})
		for i := range all {
			all[i] = strings.ReplaceAll(all[i], "DIR", filepath.Dir(dir))
		}
		n := start(t, dir, all...)
		defer n.stop()
		observe(t, n)
	}
}

// withDynamic is like withNode, but sets the key as a dynamic config of the running node.
func withDynamic(value string, observe func(*testing.T, *testNode), more ...string) check {
	return func(t *testing.T, key string) {
		n := start(t, t.TempDir(), more...)
		defer n.stop()
		broker := "1"
		if key == "min.insync.replicas" {
			broker = "" // the key can only be set cluster-wide
		}
		if r := n.alterConfig(metadata.BrokerResource, broker, key, value); r.ErrorCode != wire.None {
			t.Fatalf("setting %s=%s: %v: %s", key, value, r.ErrorCode, *r.ErrorMessage)
		}
		waittest.Until(t, "the dynamic config is applied", func() bool {
			return n.publisher.Applied().Config(metadata.BrokerResource, broker)[key] == value
		})
		observe(t, n)
	}
}

// withStaticAndDynamic runs both withNode and withDynamic, where the key supports them.
func withStaticAndDynamic(value string, observe func(*testing.T, *testNode), more ...string) check {
	return func(t *testing.T, key string) {
		_, _, base := config.SplitListenerPrefix(key)
		d, _ := config.Broker(base)
		if !d.DynamicOnly {
			withNode(value, observe, more...)(t, key)
		}
		if d.Update != config.ReadOnly {
			withDynamic(value, observe, more...)(t, key)
		}
	}
}

// passes checks that a component of a running node was given the value: the field at path, starting
// from Node or one of its parts, prints as want. The effect of that field is tested in the component's package.
func passes(value, path, want string, more ...string) check {
	return withStaticAndDynamic(value, fieldIs(path, want), more...)
}

func fieldIs(path, want string) func(*testing.T, *testNode) {
	return func(t *testing.T, n *testNode) {
		var root any = n.broker
		first, _, _ := strings.Cut(path, ".")
		if _, inBroker := reflect.TypeFor[brokerPart]().FieldByName(first); !inBroker || n.broker == nil {
			root = n.controller // both parts embed the Node
		}
		if got := field(t, root, path); got != want {
			t.Errorf("%s = %s, want %s", path, got, want)
		}
	}
}

// field formats the field of root at a path such as "dirs.cfg.MoveThreads". It reads unexported
// fields, so that components need no accessors that only tests would call.
func field(t *testing.T, root any, path string) string {
	t.Helper()
	v := reflect.ValueOf(root)
	for name := range strings.SplitSeq(path, ".") {
		if v = reflect.Indirect(v); v.IsValid() {
			v = v.FieldByName(name)
		}
		if !v.IsValid() {
			t.Fatalf("%s: %s does not exist or is behind a nil pointer", path, name)
		}
	}
	if v.Type() == reflect.TypeFor[time.Duration]() {
		return time.Duration(v.Int()).String()
	}
	if v.Kind() == reflect.Pointer && !v.IsNil() {
		return "a pointer"
	}
	return fmt.Sprint(v)
}

// rejects checks that a value is rejected with an error message. It does not show that a valid value
// has an effect, so it is enough only for keys that have no other purpose.
func rejects(value, message string, more ...string) check {
	return func(t *testing.T, key string) {
		_, err := config.Load(config.Standalone(), slices.Concat(more, []string{key + "=" + value}))
		if err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%s=%s: got %v, want %q", key, value, err, message)
		}
	}
}

// alterConfig sets one dynamic config.
func (r *testNode) alterConfig(kind int8, name, key, value string) wire.IncrementalAlterConfigsResponseAlterConfigsResourceResponse {
	r.t.Helper()
	req := &wire.IncrementalAlterConfigsRequest{Resources: []wire.IncrementalAlterConfigsRequestAlterConfigsResource{{
		ResourceType: kind, ResourceName: name, Configs: []wire.IncrementalAlterConfigsRequestAlterableConfig{{Name: key, Value: &value}},
	}}}
	return roundTrip(r, req, 1, &wire.IncrementalAlterConfigsResponse{}).Responses[0]
}

func mustEqual[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
