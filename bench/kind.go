package main

import (
	"slices"
	"strconv"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// kind describes how to start one of the brokers under comparison.
type kind struct {
	name    string
	nodes   int
	prepare func(at []nodeConfig) error // called once before the first start; may be nil
	args    func(at []nodeConfig, i int) []string
	tls     bool // add a TLS listener
	auto    bool // the topic is auto-created by a Metadata request instead of existing at startup
}

// of returns k configured as a cluster of the given size.
func (k kind) of(nodes int) kind {
	k.nodes = nodes
	return k
}

// with returns k with additional settings.
func (k kind) with(overrides ...string) kind {
	args := k.args
	k.args = func(at []nodeConfig, i int) []string {
		all := args(at, i)
		for _, o := range overrides {
			all = append(all, "--override", o)
		}
		return all
	}
	return k
}

func baselineKind(self string) kind {
	return kind{name: "baseline", nodes: 1, args: func(at []nodeConfig, i int) []string {
		args := []string{self, "baseline", "-dir", at[i].dir}
		if i > 0 {
			return append(args, "-leader", at[0].addr, "-follower", strconv.Itoa(i))
		}
		return append(args, "-addr", at[0].addr, "-followers", strconv.Itoa(len(at)-1))
	}}
}

func brolgaKind(binary string) kind {
	return kind{name: "brolga", nodes: 1, auto: true,
		prepare: func(at []nodeConfig) error { return formatAll(binary, at) },
		args: func(at []nodeConfig, i int) []string {
			args := []string{binary, "server"}
			if len(at) > 1 {
				return append(args, at[i].properties())
			}
			for _, p := range append(append(common(at[0]), at[0].security()...),
				"listeners=PLAINTEXT://"+at[0].addr+at[0].listener(),
				"advertised.listeners=PLAINTEXT://"+at[0].addr+at[0].listener()) {
				args = append(args, "--override", p)
			}
			return args
		}}
}

// common returns the settings that are the same for every node.
func common(at nodeConfig) []string {
	return []string{
		"log.dirs=" + at.dir,
		"num.partitions=" + strconv.Itoa(partitions),
		"console.listener=none",
		"metrics.listener=none",
	}
}

// properties returns the path of a node's configuration file.
func (p nodeConfig) properties() string { return p.dir + ".properties" }

// formatAll writes the configuration files of a combined-mode cluster and formats its directories. A single broker does
// not need this.
func formatAll(binary string, at []nodeConfig) error {
	if len(at) == 1 {
		return nil
	}
	for i, p := range at {
		if err := writeConfig(at, i, common(p)); err != nil {
			return err
		}
		if err := proctest.Format(binary, p.properties(), "--ignore-formatted"); err != nil {
			return err
		}
	}
	return nil
}

// writeConfig writes the configuration file of node i of a combined-mode cluster, with additional settings.
func writeConfig(at []nodeConfig, i int, settings []string) error {
	var controllers []string
	for _, p := range at {
		controllers = append(controllers, p.controller)
	}
	node := proctest.CombinedNode(i+1, controllers, "PLAINTEXT://"+at[i].addr+at[i].listener())
	return proctest.WriteConfig(at[i].properties(), slices.Concat(node, at[i].security(), settings))
}
