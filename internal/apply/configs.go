package apply

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/config"
)

// configSet holds the configs of a topic or broker, or the cluster-wide defaults.
type configSet struct {
	own       map[string]string // those that are set on the resource itself
	effective map[string]string
}

// checkTopicConfig returns the canonical form of a value, or the reason why a file cannot contain the config.
func checkTopicConfig(key, value string) (string, error) {
	def, known := config.Topic(key)
	if !known || def.Internal {
		return "", fmt.Errorf("unknown topic config %q", key)
	}
	return def.Parse(value)
}

// checkClusterConfig is like checkTopicConfig for the cluster-wide defaults of the brokers.
func checkClusterConfig(key, value string) (string, error) {
	_, _, base := config.SplitListenerPrefix(key)
	def, known := config.Broker(base)
	switch {
	case !known:
		return "", fmt.Errorf("unknown broker config %q", key)
	case def.Sensitive():
		return "", fmt.Errorf("%s is a secret, which the cluster does not reveal for comparison; set it with kafka-configs", key)
	case def.Update == config.ReadOnly:
		return "", fmt.Errorf("%s cannot be changed while the brokers run; set it in their configuration files", key)
	}
	if err := config.ValidateBroker(map[string]string{key: value}, false); err != nil {
		return "", err
	}
	return def.Parse(value)
}

func checkConfig(kind kmsg.ConfigResourceType, key, value string) (string, error) {
	if kind == kmsg.ConfigResourceTypeTopic {
		return checkTopicConfig(key, value)
	}
	return checkClusterConfig(key, value)
}

// isToolState reports whether a config belongs to a reassignment or to the console. It is neither exported nor pruned.
func isToolState(key string) bool {
	return strings.Contains(key, ".replication.throttled.") || strings.HasPrefix(key, "console.saved.search.")
}

// configs describes topics or brokers. The broker "" stands for the cluster-wide defaults.
func (c Cluster) configs(ctx context.Context, kind kmsg.ConfigResourceType, names ...string) (map[string]configSet, error) {
	return describeConfigs(ctx, c, kind, names...)
}

func describeConfigs(ctx context.Context, c kmsg.Requestor, kind kmsg.ConfigResourceType, names ...string) (map[string]configSet, error) {
	own := kmsg.ConfigSourceDynamicDefaultBrokerConfig
	if kind == kmsg.ConfigResourceTypeTopic {
		own = kmsg.ConfigSourceDynamicTopicConfig
	}
	all := map[string]configSet{}
	for batch := range slices.Chunk(names, batchSize) {
		req := kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range batch {
			req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{ResourceType: kind, ResourceName: name})
		}
		resp, err := req.RequestWith(ctx, c)
		if err != nil {
			return nil, err
		}
		for _, r := range resp.Resources {
			if err := brokerError(r.ErrorCode, r.ErrorMessage); err != nil {
				return nil, fmt.Errorf("failed to describe the configs of %s: %w", cmp.Or(r.ResourceName, "the cluster"), err)
			}
			set := configSet{own: map[string]string{}, effective: map[string]string{}}
			for _, entry := range r.Configs {
				if entry.Value != nil {
					set.effective[entry.Name] = *entry.Value
				}
				if entry.Source == own {
					set.own[entry.Name] = set.effective[entry.Name]
				}
			}
			all[r.ResourceName] = set
		}
	}
	return all, nil
}

// configChange is one atomic change of the configs of a resource.
type configChange struct {
	cluster Cluster
	kind    kmsg.ConfigResourceType
	name    string
	set     map[string]string
	unset   []string
	details map[string]string // by key
}

func (p *Plan) compareConfigs(kind kmsg.ConfigResourceType, name string, want map[string]string, have configSet) configChange {
	c := configChange{cluster: p.cluster, kind: kind, name: name, set: map[string]string{}, details: map[string]string{}}
	for _, key := range sortedKeys(want) {
		before, isSet := have.own[key]
		if canonical, err := checkConfig(kind, key, before); isSet && err == nil && canonical == want[key] {
			continue
		}
		if !isSet {
			before = strings.TrimSpace(have.effective[key] + " (default)")
		}
		c.set[key] = want[key]
		c.details[key] = key + ": " + before + " -> " + want[key]
	}
	for _, key := range sortedKeys(have.own) {
		_, listed := want[key]
		_, err := checkConfig(kind, key, have.own[key])
		if listed || err != nil || isToolState(key) || name == "" && key == minISR || !p.prunes(Configs, key+" of "+cmp.Or(name, "the cluster")) {
			continue
		}
		c.unset = append(c.unset, key)
		c.details[key] = key + ": " + have.own[key] + " -> (default)"
	}
	return c
}

// minISR is the config for which the controller sets a cluster-wide default that cannot be removed (KIP-966).
const minISR = "min.insync.replicas"

func (c configChange) send(ctx context.Context, validateOnly bool) error {
	r := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: c.kind, ResourceName: c.name}
	for _, key := range sortedKeys(c.set) {
		r.Configs = append(r.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: new(c.set[key])})
	}
	for _, key := range c.unset {
		r.Configs = append(r.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Op: kmsg.IncrementalAlterConfigOpDelete})
	}
	req := &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{r}, ValidateOnly: validateOnly}
	resp, err := req.RequestWith(ctx, c.cluster)
	if err != nil {
		return err
	}
	for _, result := range resp.Resources {
		err = cmp.Or(err, brokerError(result.ErrorCode, result.ErrorMessage))
	}
	return err
}

func (c configChange) describe() []string { return slices.Sorted(maps.Values(c.details)) }

// only returns the part of the change for the keys that satisfy keep.
func (c configChange) only(keep func(key string) bool) configChange {
	c.set, c.details = maps.Clone(c.set), maps.Clone(c.details)
	c.unset = slices.DeleteFunc(slices.Clone(c.unset), func(key string) bool { return !keep(key) })
	maps.DeleteFunc(c.set, func(key, _ string) bool { return !keep(key) })
	maps.DeleteFunc(c.details, func(key, _ string) bool { return !keep(key) })
	return c
}

// after returns a copy of before with the values that the change sets.
func (c configChange) after(before map[string]string) map[string]string {
	after := map[string]string{}
	maps.Copy(after, before)
	maps.Copy(after, c.set)
	return after
}

// risk combines the reasons for which a change discards records with that of removing configs.
func (c configChange) risk(reasons []string) string {
	if len(c.unset) > 0 {
		reason := "the defaults replace the removed configs"
		if slices.ContainsFunc(c.unset, AffectsRetention) {
			reason += ", and may discard records"
		}
		reasons = append(reasons, reason)
	}
	slices.Sort(reasons)
	return strings.Join(slices.Compact(reasons), "; ")
}

func (p *Plan) planConfigs(ctx context.Context) error {
	metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, p.cluster)
	if err != nil {
		return err
	}
	names := []string{""}
	for _, b := range metadata.Brokers {
		names = append(names, strconv.Itoa(int(b.NodeID)))
	}
	have, err := p.cluster.configs(ctx, kmsg.ConfigResourceTypeBroker, names...)
	if err != nil {
		return err
	}
	all := p.compareConfigs(kmsg.ConfigResourceTypeBroker, "", p.file.Configs, have[""])
	isNew := p.options.CreateOnly && len(metadata.Topics) == 0 // such a cluster has no records to lose
	risk := func(c configChange) string {
		var reasons []string
		for _, broker := range names[1:] {
			before := have[broker].effective
			reasons = append(reasons, defaultsDiscard(before, c.after(before))...)
		}
		return c.risk(reasons)
	}
	isSafe := func(key string) bool {
		if _, isSet := have[""].own[key]; isSet && p.options.CreateOnly {
			return isNew && key == minISR
		}
		return isNew || risk(all.only(func(other string) bool { return other == key })) == ""
	}
	safe, rest := all.only(isSafe), all.only(func(key string) bool { return !isSafe(key) })
	add := func(when phase, action Action, part configChange, risk string) error {
		if len(part.details) == 0 {
			return nil
		}
		change := &Change{Action: action, Resource: "configs", Name: "of the cluster", Details: part.describe(), Risk: risk}
		change.Line = p.file.sections[Configs]
		return p.addValidated(ctx, when, change, func(ctx context.Context, validateOnly bool) error {
			if validateOnly && when == shortenDefaults {
				return all.send(ctx, true) // by then, the safe part will have been applied
			}
			return part.send(ctx, validateOnly)
		})
	}
	action := Update
	if p.options.CreateOnly {
		action = Create
	}
	if err := add(setDefaults, action, safe, ""); err != nil {
		return err
	}
	return add(shortenDefaults, Update, rest, risk(rest))
}

// exportable returns the configs of a resource that a file can contain.
func (e *exporter) exportable(kind kmsg.ConfigResourceType, name string, have configSet) map[string]string {
	all := map[string]string{}
	for _, key := range sortedKeys(have.own) {
		value, err := checkConfig(kind, key, have.own[key])
		switch {
		case isToolState(key):
		case err != nil:
			e.warnf("Omitted a config of %s: %v.", name, err)
		default:
			all[key] = value
		}
	}
	return all
}

func (e *exporter) exportConfigs(ctx context.Context) error {
	have, err := e.cluster.configs(ctx, kmsg.ConfigResourceTypeBroker, "")
	e.Configs = e.exportable(kmsg.ConfigResourceTypeBroker, "the cluster", have[""])
	return err
}
