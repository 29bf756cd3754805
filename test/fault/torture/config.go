package main

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
	"github.com/brolga-io/brolga/test/fault/torture/load"
	"github.com/brolga-io/brolga/test/framework/history"
	"github.com/brolga-io/brolga/test/framework/s3"
)

// config holds the parameters of a round that are derived from the seed, except for fault timing.
type config struct {
	families   []string
	nodes      int
	roles      string
	durability string
	library    string
	secured    bool
}

// Values of the -roles flag.
const (
	combined  = "combined"
	dedicated = "dedicated"
)

func (s config) String() string {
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
	durability string // required log.durability, or "" for any
}

// mixes returns the fault combinations from which the seed selects one. Each includes a fault that causes leader
// changes.
func mixes() []mix {
	return []mix{
		{families: "kill"}, {families: "pause"}, {families: "kill pause"}, {families: "partition"},
		{families: "kill pause partition"}, {families: "slow kill"}, {families: "proxy kill"}, {families: "proxy pause"},
		{families: "power", durability: "os"}, {families: "power kill"}, {families: "blackout", durability: "fsync"},
		{families: "blackout kill partition", durability: "fsync"}, {families: "blackout", durability: "os"},
		{families: "full kill"}, {families: "eio"}, {families: "damage"},
		{families: "damage kill"}, {families: "rolling"}, {families: "rolling reassign"}, {families: "reassign kill"},
		{families: "reassign partition"}, {families: "topics kill"}, {families: "topics pause"}, {families: "quorum"},
		{families: "quorum partition"}, {families: "clock kill"}, {families: "clock pause"},
		{families: "hang"}, {families: "hang kill"}, {families: "hang pause"}, {families: "hang clock"}, {families: "hang partition"},
		{families: "errors kill"}, {families: "scarce kill"}, {families: "far kill"}, {families: "far hang"},
		{families: "store kill"}, {families: "store pause partition"}, {families: "store reassign kill"},
		{families: "outage"}, {families: "outage kill"},
	}
}

// unavailableReason returns the reason that a fault family is unavailable, or "" if it is available.
func (o *options) unavailableReason(family string) string {
	switch family {
	case "proxy":
		if o.secured {
			return "the proxy cannot parse requests encrypted with TLS"
		}
	case "partition", "slow", "far":
		if !cluster.InWorld() {
			return "network faults require root and the ip, nft and tc commands"
		}
	case "power", "blackout", "full", "eio":
		if !cluster.InWorld() {
			return "disk faults require root"
		}
		if err := o.noDisks(); err != nil {
			return err.Error()
		}
	case "clock", "hang", "errors":
		if o.tagged == "" {
			return "clock and file I/O faults require a binary built with -tags faults (-tagged)"
		}
	case "outage":
		if o.roles == combined || (o.roles == "" && o.nodes != 0) {
			return "an outage of the controllers requires -roles dedicated"
		}
	case "scarce":
		if _, err := exec.LookPath("prlimit"); err != nil {
			return err.Error()
		}
	case "store":
		if _, err := s3.Binary("."); err != nil {
			return err.Error()
		}
	}
	return ""
}

func (o *options) usable(m mix) bool {
	for _, f := range strings.Fields(m.families) {
		if o.unavailableReason(f) != "" {
			return false
		}
	}
	return true
}

// allowsSingleRoles reports whether the faults support nodes with a single role.
func (s config) allowsSingleRoles() bool {
	return s.nodes == 0 && !s.has("proxy", "quorum", "damage", "power", "blackout", "full", "eio")
}

// envelope returns the anomalies that the configured faults are allowed to cause.
func (s config) envelope() history.Envelope {
	return history.Envelope{MayLose: s.durability == "os" && s.has("blackout")}
}

// has reports whether the round uses any of the given fault families.
func (s config) has(families ...string) bool {
	return slices.ContainsFunc(families, func(f string) bool { return slices.Contains(s.families, f) })
}

// config derives from the seed every parameter that the flags leave unset. Every fifth seed uses five nodes, every
// third uses log.durability=os, and some use a different client library.
func (o *options) config() config {
	rng := rand.New(rand.NewPCG(o.seed, 0))
	usable := slices.DeleteFunc(mixes(), func(m mix) bool { return !o.usable(m) })
	m := usable[int(o.seed)%len(usable)]
	s := config{families: o.families(), nodes: o.nodes, durability: o.durability, library: o.library, secured: o.secured}
	if len(s.families) == 0 {
		s.families = strings.Fields(m.families)
		if s.durability == "" {
			s.durability = m.durability
		}
	}
	nodes, durability, library := 3, "fsync", load.Franz
	if rng.IntN(5) == 0 {
		nodes = 5
	}
	if rng.IntN(3) == 0 {
		durability = "os"
	}
	switch other := rng.IntN(10); {
	case other == 0 && load.CheckForeign(load.Java) == nil:
		library = load.Java
	case other <= 2 && load.CheckForeign(load.Librdkafka) == nil:
		library = load.Librdkafka
	}
	if s.roles = o.roles; s.roles == "" {
		s.roles = combined
		if (s.allowsSingleRoles() && rng.IntN(3) == 0) || s.has("outage") {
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
