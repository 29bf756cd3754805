//go:build integration && linux

package resourcelimits

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// maxAllocated is what a request, or one that displays its data, may allocate in total, including garbage.
func maxAllocated(t target, inputBytes int) int {
	if t.parsesSchemas {
		return 64<<20 + 2048*inputBytes // a registration compiles a schema up to six times, one after the other
	}
	return 40<<20 + 512*inputBytes
}

// maxRetained is how much a request may add to the live heap.
func maxRetained(inputBytes int) int { return 8<<20 + 64*inputBytes }

// partitionBytes is added to both for each partition, because controller_mutation_rate limits their creation instead.
const partitionBytes = 64 << 10

// target is an API or a route.
type target struct {
	name     string
	key      int16 // of a Kafka API
	displays bool  // it only reads
	variants []int
	// parsesSchemas is set if the variants are the schema languages.
	parsesSchemas bool
	// prepare establishes what a user needs before the request, such as a session.
	prepare func(n *node, user string)
	build   func(*generator) input
}

type input struct {
	bytes int
	send  func(n *node, user string)
}

// survey returns a generator that has recorded all sites.
func (t target) survey(variant int) *generator {
	g := newGenerator(shape{text: survey, variant: variant}, nil)
	t.build(g)
	return g
}

// shapes returns the inputs to try, in random order.
func (t target) shapes(seed uint64) (all []shape) {
	const patternsPerSite = 150
	random := rand.New(rand.NewPCG(seed, uint64(crc32.ChecksumIEEE([]byte(t.name)))))
	for i, variant := range t.variants {
		add := func(text, list string, times int) {
			if i > 0 && t.parsesSchemas && !strings.HasPrefix(cmp.Or(list, text), "body.schema") {
				return // the rest of a route does not depend on the schema's language
			}
			first := random.Uint64()
			for n := range uint64(times) {
				all = append(all, shape{text, list, variant, first + n})
			}
		}
		sites := t.survey(variant)
		add("", "", 1)
		for _, list := range sites.lists {
			add("", list, 2) // with equal and with distinct elements
		}
		for _, text := range sites.texts {
			add(text, "", 1)
			if patternSite.MatchString(text) {
				add(text, "", patternsPerSite)
			}
			for _, list := range sites.lists {
				// A string is repeated for the elements of a list that is beside or below it.
				parent := strings.TrimSuffix(text, path.Ext(text))
				if parent == "path" || strings.HasPrefix(list, parent) || (strings.HasSuffix(list, "#") && strings.HasPrefix(list, "body")) {
					add(text, list, 1)
				}
			}
		}
	}
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// search holds what the targets share.
type search struct {
	template *node // stopped; every node starts with a copy of its data
	targets  []target
}

// mustStore lists targets whose plain request has to be accepted. Otherwise the search would only exercise validation.
var mustStore = []string{
	"Produce", "OffsetCommit", "SyncGroup", "InitProducerId", "TxnOffsetCommit", "ConsumerGroupHeartbeat", "ShareGroupHeartbeat",
	"StreamsGroupHeartbeat", "IncrementalAlterConfigs", "console_produceMessages", "registry_POST_subjects_x_versions",
	"registry_PUT_config_x", "proxy_postRecord", "proxy_produce_binary", "proxy_produce_avro", "proxy_produceV3", "proxy_commit",
}

func TestAmplification(t *testing.T) {
	seed := must(strconv.ParseUint(cmp.Or(os.Getenv("BROLGA_AMPLIFICATION_SEED"), "1"), 10, 64))
	s := search{template: newNode(t, t.TempDir())}
	s.template.start()
	s.targets = slices.Concat(kafkaTargets(s.template), consoleTargets(t), registryTargets(), proxyTargets(t))
	s.template.provision()
	n := newNode(t, t.TempDir())
	for _, target := range s.targets {
		t.Run(target.name, func(t *testing.T) {
			n.t = t
			shapes := target.shapes(seed)
			if !harness.Full() {
				shapes = shapes[:min(len(shapes), 1)]
			}
			s.run(n, target, shapes)
		})
	}
}

// run tries the shapes of one target. It leaves the node running only if its data is unchanged.
func (s *search) run(n *node, target target, shapes []shape) {
	if slices.Contains(mustStore, target.name) {
		if !s.try(n, target, shape{variant: target.variants[0]}, true) {
			n.t.Error("a plain request stores nothing: update the usual values")
		}
	}
	stored := 0
	for i, shape := range shapes {
		if s.try(n, target, shape, i == 0) {
			stored++
		}
	}
	if len(n.known) > len(s.template.known) || target.name == "console_login" || target.name == "console_logout" {
		n.kill()
	}
	n.t.Logf("%d inputs, of which %d stored data", len(shapes), stored)
}

// try sends one input, checks its consequences, and reports whether it has stored anything.
func (s *search) try(n *node, target target, shape shape, first bool) bool {
	what := fmt.Sprintf("%+v", shape)
	n.doing = what
	fresh := n.process == nil
	if fresh {
		if err := errors.Join(os.RemoveAll(n.dir), os.CopyFS(n.dir, os.DirFS(s.template.dir))); err != nil {
			n.t.Fatal(err)
		}
		n.known = maps.Clone(s.template.known)
		n.start()
	}
	if fresh || first {
		target.prepare(n, "tenant")
		n.baseline = n.retained()
	}
	in := target.build(newGenerator(shape, n.known))
	stored, heap := n.stored(), n.baseline
	check := func(verb string, bytes, limit int) {
		if bytes > limit && bytes > limit+partitionBytes*n.partitions() {
			n.t.Errorf("%s: an input of %d bytes %s %d MiB", n.doing, in.bytes, verb, bytes>>20)
		}
	}
	measure := func(request input, user string) int {
		before := n.allocated()
		began := time.Now()
		request.send(n, user)
		if took := time.Since(began); took > time.Second {
			n.t.Logf("%s: took %v", n.doing, took)
		}
		allocated := n.allocated() - before
		check("allocates", allocated, maxAllocated(target, in.bytes))
		return allocated
	}
	if measure(in, "tenant") > maxRetained(in.bytes) {
		n.baseline = n.retained()
		check("retains", n.baseline-heap, maxRetained(in.bytes))
	}
	if n.stored() == stored && target.name != "JoinGroup" { // a member is only in memory until it has an assignment
		return false
	}
	defer n.kill()
	for _, other := range s.targets {
		if other.displays {
			n.doing = what + ", displayed by " + other.name
			other.prepare(n, "admin")
			measure(other.build(newGenerator(plainShape(other), n.known)), "admin")
		}
	}
	n.doing = what + ", after it was displayed"
	check("retains", n.retained()-heap, 2*maxRetained(in.bytes))
	n.doing = what + ", after a restart"
	n.kill()
	n.start()
	check("retains", n.retained()-heap, maxRetained(in.bytes))
	return true
}

func plainShape(t target) shape { return shape{variant: t.variants[0]} }
