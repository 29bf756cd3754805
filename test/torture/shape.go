package main

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/test/testcluster/history"
	"github.com/brolga-io/brolga/test/torture/cluster"
	"github.com/brolga-io/brolga/test/torture/load"
)

// shape is what a seed determines about a round, apart from the times of the faults.
type shape struct {
	families   []string
	nodes      int
	roles      string
	durability string
	library    string
	secured    bool
}

// Roles of nodes.
const (
	combined  = "combined"
	dedicated = "dedicated"
)

func (s shape) String() string {
	nodes := fmt.Sprint(s.nodes, " nodes")
	if s.roles == dedicated {
		nodes = "3 controllers and 3 brokers"
	}
	text := fmt.Sprintf("%s on %s, log.durability=%s, %s", strings.Join(s.families, "+"), nodes, s.durability, s.library)
	if s.secured {
		text += ", TLS and SCRAM"
	}
	return text
}

// mix is a set of fault families that are used in the same round.
type mix struct {
	families   string
	durability string // "": any
}

// mixes are the available sets, of which a seed selects one. Each contains faults that cause
// leader changes.
func mixes() []mix {
	return []mix{
		{families: "kill"}, {families: "pause"}, {families: "kill pause"}, {families: "partition"},
		{families: "kill pause partition"}, {families: "slow kill"}, {families: "proxy kill"}, {families: "proxy pause"},
		{families: "power", durability: "os"}, {families: "power kill"}, {families: "blackout", durability: "fsync"},
		{families: "blackout kill partition", durability: "fsync"}, {families: "blackout", durability: "os"},
		{families: "full kill"}, {families: "eio"}, {families: "damage"},
		{families: "damage kill"}, {families: "rolling"}, {families: "rolling reassign"}, {families: "reassign kill"},
		{families: "reassign partition"}, {families: "topics kill"}, {families: "topics pause"}, {families: "quorum"},
		{families: "quorum partition"}, {families: "upgrade"}, {families: "clock kill"}, {families: "clock pause"},
		{families: "hang"}, {families: "hang kill"}, {families: "hang pause"}, {families: "hang clock"}, {families: "hang partition"},
		{families: "errors kill"}, {families: "scarce kill"}, {families: "far kill"}, {families: "far hang"}, {families: "mixed"},
	}
}

// whyUnusable returns why a family cannot be used here, or "".
func (o *options) whyUnusable(family string) string {
	switch family {
	case "proxy":
		if o.secured {
			return "the proxy reads requests, which TLS hides"
		}
	case "partition", "slow", "far":
		if !cluster.InWorld() {
			return "cutting links needs root and the tools ip, nft, tc"
		}
	case "power", "blackout", "full", "eio":
		if !cluster.InWorld() {
			return "disks that can be taken away need root"
		}
		if err := o.noDisks(); err != nil {
			return err.Error()
		}
	case "clock", "hang", "errors":
		if o.tagged == "" {
			return "clocks and disks that misbehave need a program built with the tag faults (-tagged)"
		}
	case "scarce":
		if _, err := exec.LookPath("prlimit"); err != nil {
			return err.Error()
		}
	case "upgrade", "mixed":
		if o.older == "" || o.secured {
			return "an upgrade needs an older program (-older), which may not know TLS"
		}
	}
	return ""
}

func (o *options) usable(m mix) bool {
	for _, f := range strings.Fields(m.families) {
		if o.whyUnusable(f) != "" {
			return false
		}
	}
	return true
}

// allowsSingleRoles reports whether the faults support nodes with a single role.
func (s shape) allowsSingleRoles() bool {
	return s.nodes == 0 && !s.has("proxy", "quorum", "damage", "power", "blackout", "full", "eio")
}

// envelope returns what the faults of the shape may cause.
func (s shape) envelope() history.Envelope {
	return history.Envelope{MayLose: s.durability == "os" && s.has("blackout")}
}

// has reports whether the shape includes one of the families.
func (s shape) has(families ...string) bool {
	return slices.ContainsFunc(families, func(f string) bool { return slices.Contains(s.families, f) })
}

// shape determines everything that the flags leave open. Every fifth seed has five nodes, some
// have another client library, and every third syncs before it acknowledges.
func (o *options) shape() shape {
	rng := rand.New(rand.NewPCG(o.seed, 0))
	usable := slices.DeleteFunc(mixes(), func(m mix) bool { return !o.usable(m) })
	m := usable[int(o.seed)%len(usable)]
	s := shape{families: o.families(), nodes: o.nodes, durability: o.durability, library: o.library, secured: o.secured}
	if len(s.families) == 0 {
		s.families = strings.Fields(m.families)
		if s.durability == "" {
			s.durability = m.durability
		}
	}
	nodes, durability, library := 3, "os", load.Franz
	if rng.IntN(5) == 0 {
		nodes = 5
	}
	if rng.IntN(3) == 0 {
		durability = "fsync"
	}
	switch other := rng.IntN(10); {
	case other == 0 && load.CheckForeign(load.Java) == nil:
		library = load.Java
	case other <= 2 && load.CheckForeign(load.Librdkafka) == nil:
		library = load.Librdkafka
	}
	if s.roles = o.roles; s.roles == "" {
		s.roles = combined
		if s.allowsSingleRoles() && rng.IntN(3) == 0 {
			s.roles = dedicated
		}
	}
	if s.roles == dedicated {
		s.nodes = 6
	}
	if s.nodes == 0 {
		s.nodes = nodes
	}
	if s.durability == "" {
		s.durability = durability
	}
	if s.library == "" && !s.secured {
		s.library = library
	} else if s.library == "" {
		s.library = load.Franz
	}
	return s
}
