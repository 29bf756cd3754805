package mirror

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// probe connects to a source, and to at least one address that it advertises, and returns its cluster ID.
func (m *Manager) probe(name string) (clusterID string, _ error) {
	source := m.newClient(identity{name: name})
	defer source.close()
	meta, err := source.metadata([]string{}) // no topics, whereas nil would request all
	if err != nil {
		return "", err
	}

	source.clusterID = meta.clusterID
	// Connecting is enough, because a new link checks the cluster ID.
	errs := source.withEach(meta.addresses, func(int, *link) error { return nil })
	if !slices.Contains(errs, nil) {
		return "", fmt.Errorf("no address in the source's advertised.listeners can be used: %w", errs[0])
	}
	return meta.clusterID, nil
}

// settingsWith applies the fields that are set in req. It rejects a filter that names something which the loaded file forbids.
func (c *client) settingsWith(settings metadata.MirrorSettings, req *adminapi.MirrorSettings) (metadata.MirrorSettings, error) {
	replace := func(old *[]string, value []string) {
		if value != nil {
			*old = value
		}
	}
	replace(&settings.Topics, req.Topics)
	replace(&settings.ExcludeTopics, req.ExcludeTopics)
	replace(&settings.Groups, req.Groups)
	replace(&settings.ExcludeGroups, req.ExcludeGroups)
	if req.Configs != nil {
		settings.Configs = req.Configs
	}
	settings.ReplicationFactor = *cmp.Or(req.ReplicationFactor, &settings.ReplicationFactor)
	settings.Throttle = *cmp.Or(req.Throttle, &settings.Throttle)
	settings.PermittedTopics = c.file.Topics

	if len(settings.Topics) == 0 {
		return settings, wire.Errorf(wire.InvalidRequest, "A mirror needs a filter for its topics. For all of them, use --topics '.*'.")
	}
	if err := settings.CheckFilters(); err != nil {
		return settings, wire.Errorf(wire.InvalidRequest, "Invalid %v. Use a regular expression, such as 'orders.*'.", err)
	}

	// Only plain names are checked. A pattern may match both permitted and forbidden names, and then selects the former.
	check := func(exprs []string, permitted filter, key string) error {
		for _, expr := range exprs {
			if isName := metadata.InvalidTopicNameReason(expr) == ""; isName && !permitted.matches(expr) {
				return wire.Errorf(wire.PolicyViolation, "%s.properties does not permit %s. Add it to %s on every broker.", c.name, expr, key)
			}
		}
		return nil
	}
	return settings, cmp.Or(check(req.Topics, c.topics, adminapi.MirrorTopicsKey), check(req.Groups, c.groups, adminapi.MirrorGroupsKey))
}

// preview lists the source topics that valid settings select, and warns of conflicts, configs that are not copied, and filters
// that match nothing.
func (c *client) preview(image *metadata.Image, meta *sourceMetadata, def *controller.MirrorDefinition) commandResult {
	result := commandResult{SourceClusterID: meta.clusterID}

	include, _ := newFilter(def.Settings.Topics)
	exclude, _ := newFilter(def.Settings.ExcludeTopics)
	for _, name := range c.permittedTopics(meta) {
		switch t, mirrored := localTopic(image, name); {
		case !include.matches(name) || exclude.matches(name):
		case t != nil && mirrored.Mirror != c.name && !def.Reverse:
			result.Warnings = append(result.Warnings, issue{Topic: name, Reason: nameConflict})
		default:
			result.Topics = append(result.Topics, name)
		}
	}

	configs := c.configs(result.Topics)
	for _, name := range result.Topics {
		if configs[name].table {
			result.Warnings = append(result.Warnings,
				topicIssue(name, "its table.* configs are not copied, so this cluster does not write its table"))
		}

		here := config.IsDeletionProtected(image.Config(metadata.TopicResource, name)) || config.IsDeletionProtected(def.Settings.Configs)
		if here && !configs[name].protected {
			result.Warnings = append(result.Warnings,
				topicIssue(name, "only this cluster protects it from deletion, and it loses the records that are deleted in the source"))
		}
	}

	groups, _ := c.listGroups(meta.addresses, nil) // after a failure, no filter is known to match
	result.Warnings = append(result.Warnings, c.unmatched(&def.Settings, meta, groups)...)
	return result
}

// permittedTopics returns the sorted names of the source's topics that the connection file permits, except internal ones.
func (c *client) permittedTopics(meta *sourceMetadata) []string {
	return slices.DeleteFunc(sortedKeys(meta.topics), func(name string) bool {
		return meta.topics[name].internal || metadata.InternalTopic(name) || !c.topics.matches(name)
	})
}

// unmatched returns an issue for each filter of the settings or the connection file that matches nothing. It has the filter in place of
// a name, which hides it from those who may not describe that name.
func (c *client) unmatched(settings *metadata.MirrorSettings, meta *sourceMetadata, groups []*sourceGroup) (issues []issue) {
	reason := "this filter matches nothing in the source that " + c.name + ".properties permits and its principal may describe"
	topics := c.permittedTopics(meta)

	for _, expr := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(settings.Topics, settings.ExcludeTopics, c.file.Topics)))) {
		f, _ := newFilter([]string{expr})
		if expr != "" && !slices.ContainsFunc(topics, f.matches) {
			issues = append(issues, issue{Topic: expr, Reason: reason})
		}
	}

	for _, expr := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(settings.Groups, settings.ExcludeGroups, c.file.Groups)))) {
		f, _ := newFilter([]string{expr})
		matches := func(g *sourceGroup) bool { return f.matches(g.name) && c.groups.matches(g.name) }
		if expr != "" && expr != ".*" && !slices.ContainsFunc(groups, matches) { // the default is no mistake in a source without groups
			issues = append(issues, issue{Group: expr, Reason: reason})
		}
	}
	return issues
}

// unusable returns the rejection of a command for which a broker cannot use the source or its connection file.
func unusable(broker int32, err error) error {
	return wire.Errorf(wire.InvalidConfig, "Broker %d cannot read from the source: %s. Fix the cause and try again.", broker, textOf(err))
}

// define validates a definition, and stores it unless the request is a dry run or lacks a confirmation. call is the controller's
// operation. For exposure, see Create.
func (m *Manager) define(
	req *adminapi.DefineMirror, def controller.MirrorDefinition, exposure []string, result *commandResult,
	call func(controller.MirrorDefinition) (int64, error),
) error {
	switch {
	case req.Confirmed:
	case req.DryRun:
		for _, reason := range exposure {
			result.Warnings = append(result.Warnings, issue{Reason: reason})
		}
	default:
		result.Confirm = exposure
	}

	result.Done = len(result.Confirm) == 0
	def.ValidateOnly = req.DryRun || !result.Done
	return m.awaitPublished(call(def))
}

// Create implements adminapi.MirrorCreateOperation. exposure lists the reasons why copies could be read without a new ACL.
func (m *Manager) Create(ctx context.Context, req adminapi.DefineMirror, exposure []string) (adminapi.MirrorResult, error) {
	result, meta, err := m.create(&req, exposure)
	if err != nil || !result.Done || req.DryRun {
		return result, err
	}
	return m.operate(ctx, req.Name, req.TimeoutMs, func(op *operation) (commandResult, error) {
		if err := op.source.load(); err != nil {
			return result, unusable(m.o.BrokerID, err)
		}

		if req.Reverse {
			if result.Obstacles, err = op.reverse(result.Topics); err != nil {
				return result, err
			}
			result.Done, result.Partial = len(result.Obstacles) == 0, len(result.Obstacles) > 0
		}

		// The coordinator would do the same, but this way the topics exist when the command returns.
		unsynced, err := op.discover(op.source, meta, nil)
		if err != nil {
			unsynced = failedTo("create the topics, which will be retried", err)
		}
		result.Warnings = append(result.Warnings, slices.DeleteFunc(unsynced, isConflict)...)
		return result, m.awaitPublished(m.image.Load().EndOffset(), nil)
	})
}

// create checks the source and defines the mirror. It also returns the source's metadata, from which Create creates the topics.
func (m *Manager) create(req *adminapi.DefineMirror, exposure []string) (result commandResult, _ *sourceMetadata, _ error) {
	image := m.image.Load()
	if !m.coordinates(image) {
		return result, nil, errDeposed
	}
	if !image.HasOwnFormats() {
		return result, nil, wire.Errorf(wire.UnsupportedVersion, "%s", metadata.OwnFormatsRequired("mirroring"))
	}

	release, err := m.admit()
	if err != nil {
		return result, nil, err
	}
	defer release()

	source := m.newClient(identity{name: req.Name})
	defer source.close()
	meta, err := source.metadata(nil)
	if err != nil {
		return result, nil, unusable(m.o.BrokerID, err)
	}

	def := controller.MirrorDefinition{Name: req.Name, SourceClusterID: meta.clusterID, Reverse: req.Reverse}
	if def.Settings, err = source.settingsWith(def.Settings, &req.Settings); err != nil {
		return result, nil, err
	}

	// Every broker reads its own connection file, and any of them may come to lead a copy.
	for _, probed := range m.broadcast(image, PeerRequest{Mirror: req.Name, Probe: true}) {
		if probed.err != nil {
			return result, nil, unusable(probed.broker, probed.err)
		}
		if probed.SourceClusterID != meta.clusterID {
			return result, nil, wire.Errorf(wire.InconsistentClusterId, "%s.properties leads to cluster %s on broker %d, but to %s on broker %d. "+
				"Install the same file on every broker.", req.Name, meta.clusterID, m.o.BrokerID, probed.SourceClusterID, probed.broker)
		}
	}

	result = source.preview(image, meta, &def)
	if req.Reverse {
		candidates, obstacles, err := source.reversible(image, result.Topics)
		if err != nil {
			return result, nil, err
		}
		if req.DryRun {
			result.Obstacles = append(obstacles, source.previewReverse(candidates)...)
		}
	}

	err = m.define(req, def, exposure, &result, m.o.Controller.Create)
	result.Done = result.Done && len(result.Obstacles) == 0
	return result, meta, err
}

// Update implements adminapi.MirrorUpdateOperation. It does not need the source. For exposure, see Create.
func (m *Manager) Update(_ context.Context, req adminapi.DefineMirror, exposure []string) (adminapi.MirrorResult, error) {
	image := m.image.Load()
	def, err := findMirror(image, req.Name)
	if err != nil {
		return commandResult{}, err
	}
	if req.Reverse || def.Ended {
		return commandResult{}, wire.Errorf(wire.InvalidRequest,
			"An update cannot reverse a mirror, or restart it after a failover. Create a new one.")
	}

	release, err := m.admit()
	if err != nil {
		return commandResult{}, err
	}
	defer release()

	source := m.newClient(identityOf(def))
	defer source.close()
	if err := source.load(); err != nil {
		return commandResult{}, unusable(m.o.BrokerID, err)
	}

	updated := controller.MirrorDefinition{Name: req.Name, SourceClusterID: def.SourceClusterID}
	if updated.Settings, err = source.settingsWith(def.MirrorSettings, &req.Settings); err != nil {
		return commandResult{}, err
	}

	result := commandResult{SourceClusterID: def.SourceClusterID}
	if meta, err := source.metadata(nil); err == nil {
		result = source.preview(image, meta, &updated)
	} else {
		result.Warnings = failedTo("list the matching topics", err)
	}

	include, _ := newFilter(updated.Settings.Topics) // settingsWith has validated both
	exclude, _ := newFilter(updated.Settings.ExcludeTopics)
	for t, mirrored := range image.MirrorTopics(req.Name) {
		if mirrored.State.Copy() && (!include.matches(t.Name) || exclude.matches(t.Name)) {
			result.Warnings = append(result.Warnings, topicIssue(t.Name, "it remains in the mirror until you delete or promote it, because filters "+
				"only select new topics"))
		}
	}

	err = m.define(&req, updated, exposure, &result, m.o.Controller.Update)
	return result, err
}
