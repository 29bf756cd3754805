package apply

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/manage/resources"
)

// group is an entry of the groups section. A group can have configs before it exists.
type group struct {
	Name    string            `yaml:"name"`
	Configs map[string]string `yaml:"configs,omitempty"`

	line int
}

func parseGroup(o *object) group {
	o.require("name")
	g := group{Name: o.text("name"), Configs: o.settings("configs", checkGroupConfig), line: o.node.Line}
	o.define("group", g.Name)
	return g
}

// planGroups compares the configs of groups. It lists the other groups only to prune them, because that requires a cluster permission.
func (p *Plan) planGroups(ctx context.Context) error {
	admin := p.target.admin()
	groups := slices.Clone(p.file.Groups)
	if slices.Contains(p.options.Prune, Groups) {
		names, err := admin.ConfiguredGroups(ctx)
		if err != nil {
			return err
		}
		for _, name := range names {
			if !slices.ContainsFunc(p.file.Groups, func(entry group) bool { return entry.Name == name }) {
				groups = append(groups, group{Name: name})
			}
		}
	}

	planned := resources.Planned{Broker: p.file.Configs, Topics: map[string]map[string]string{}}
	for _, t := range p.file.Topics {
		planned.Topics[t.Name] = maps.Collect(maps.All(t.Configs)) // nil would mean that the topic is not created
	}

	var names []string
	for _, entry := range groups {
		names = append(names, entry.Name)
	}
	have, err := admin.Configs(ctx, kmsg.ConfigResourceTypeGroupConfig, names...)
	if err != nil {
		return err
	}

	listing := admin.ListGroupsOnce(ctx)
	var changes []pendingConfigs
	for _, entry := range groups {
		diff := p.compareConfigs(kmsg.ConfigResourceTypeGroupConfig, entry.Name, entry.Configs, have[entry.Name])
		if err := admin.CheckDelay(ctx, diff.ConfigChange, planned, listing); err != nil {
			p.problems.addf(entry.line, "%w", err)
		}
		p.Warnings = append(p.Warnings, admin.GroupWarnings(ctx, diff.ConfigChange, have[entry.Name], planned, listing)...)
		if len(diff.details) == 0 {
			continue
		}

		change := &Change{Action: Update, Resource: "group", Name: entry.Name, Details: diff.describe(), Line: entry.line}
		change.Risk = diff.pruningRisk()
		if len(have[entry.Name].Dynamic) == 0 {
			change.Action = Create
		}
		changes = append(changes, pendingConfigs{change, entry.Name, diff.ConfigChange})
	}
	return addValidated(ctx, p, changeGroups, changes, admin.AlterConfigBatch)
}

func (e *exporter) exportGroups(ctx context.Context) error {
	admin := e.target.admin()
	names, err := admin.ConfiguredGroups(ctx)
	if errors.Is(err, errors.ErrUnsupported) {
		return nil
	}

	for _, name := range names {
		have, err := admin.Configs(ctx, kmsg.ConfigResourceTypeGroupConfig, name)
		if errors.Is(err, kerr.GroupAuthorizationFailed) {
			e.warnf("Omitted group %s, whose configs you may not describe.", name)
		} else if err != nil {
			return err
		}

		if configs := e.exportable(kmsg.ConfigResourceTypeGroupConfig, name, have[name]); len(configs) > 0 {
			e.Groups = append(e.Groups, group{Name: name, Configs: configs})
		}
	}
	return err
}
