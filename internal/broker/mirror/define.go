package mirror

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// probe connects to a source, and to at least one address that it advertises, and returns its cluster ID.
func (m *Manager) probe(name string) (clusterID string, _ error) {
	source := m.newClient(identity{name: name})
	defer source.close()
	v, err := source.metadata([]string{}) // no topics, whereas nil would request all
	if err != nil {
		return "", err
	}

	source.clusterID = v.clusterID
	// Connecting is enough, because a new link checks the cluster ID.
	errs := source.withEach(v.addresses, func(int, *link) error { return nil })
	if !slices.Contains(errs, nil) {
		return "", fmt.Errorf("no address in the source's advertised.listeners can be used: %w", errs[0])
	}
	return v.clusterID, nil
}

// settingsWith applies the fields that are set in q. It rejects a filter that names something which the loaded file forbids.
func (c *client) settingsWith(s metadata.MirrorSettings, q *adminapi.MirrorSettings) (metadata.MirrorSettings, error) {
	replace := func(old *[]string, value []string) {
		if value != nil {
			*old = value
		}
	}
	replace(&s.Topics, q.Topics)
	replace(&s.ExcludeTopics, q.ExcludeTopics)
	replace(&s.Groups, q.Groups)
	replace(&s.ExcludeGroups, q.ExcludeGroups)
	if q.Configs != nil {
		s.Configs = q.Configs
	}
	s.ReplicationFactor, s.Throttle = *cmp.Or(q.ReplicationFactor, &s.ReplicationFactor), *cmp.Or(q.Throttle, &s.Throttle)
	s.PermittedTopics = c.file.Topics

	if len(s.Topics) == 0 {
		return s, wire.Errorf(wire.InvalidRequest, "A mirror needs a filter for its topics. For all of them, use --topics '.*'.")
	}
	if err := s.CheckFilters(); err != nil {
		return s, wire.Errorf(wire.InvalidRequest, "Invalid %v. Use a regular expression, such as 'orders.*'.", err)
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
	return s, cmp.Or(check(q.Topics, c.topics, adminapi.MirrorTopicsKey), check(q.Groups, c.groups, adminapi.MirrorGroupsKey))
}

// preview lists the source topics that valid settings select, and warns of conflicts, table configs and filters that match nothing.
func (c *client) preview(image *metadata.Image, v *view, d *controller.MirrorDefinition) result {
	r := result{SourceClusterID: v.clusterID}

	include, _ := newFilter(d.Settings.Topics)
	exclude, _ := newFilter(d.Settings.ExcludeTopics)
	for _, name := range c.permittedTopics(v) {
		switch t, mt := localTopic(image, name); {
		case !include.matches(name) || exclude.matches(name):
		case t != nil && mt.Mirror != c.name && !d.Reverse:
			r.Warnings = append(r.Warnings, issue{Topic: name, Reason: nameConflict})
		default:
			r.Topics = append(r.Topics, name)
		}
	}

	configs := c.configs(r.Topics)
	for _, name := range r.Topics {
		if configs[name].table {
			r.Warnings = append(r.Warnings, topicIssue(name, "its table.* configs are not copied, so this cluster does not write its table"))
		}
	}

	groups, _ := c.listGroups(v.addresses, nil) // after a failure, no filter is known to match
	r.Warnings = append(r.Warnings, c.unmatched(&d.Settings, v, groups)...)
	return r
}

// permittedTopics returns the sorted names of the source's topics that the connection file permits, except internal ones.
func (c *client) permittedTopics(v *view) []string {
	return slices.DeleteFunc(sortedKeys(v.topics), func(name string) bool {
		return v.topics[name].internal || metadata.InternalTopic(name) || !c.topics.matches(name)
	})
}

// unmatched returns an issue for each filter of the settings or the connection file that matches nothing. It has the filter in place of
// a name, which hides it from those who may not describe that name.
func (c *client) unmatched(s *metadata.MirrorSettings, v *view, groups []*sourceGroup) (issues []issue) {
	reason := "this filter matches nothing in the source that " + c.name + ".properties permits and its principal may describe"
	topics := c.permittedTopics(v)

	for _, expr := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Topics, s.ExcludeTopics, c.file.Topics)))) {
		if f, _ := newFilter([]string{expr}); expr != "" && !slices.ContainsFunc(topics, f.matches) {
			issues = append(issues, issue{Topic: expr, Reason: reason})
		}
	}

	for _, expr := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Groups, s.ExcludeGroups, c.file.Groups)))) {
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
	q *adminapi.DefineMirror, d controller.MirrorDefinition, exposure []string, r *result,
	call func(controller.MirrorDefinition) (int64, error),
) error {
	switch {
	case q.Confirmed:
	case q.DryRun:
		for _, reason := range exposure {
			r.Warnings = append(r.Warnings, issue{Reason: reason})
		}
	default:
		r.Confirm = exposure
	}

	r.Done = len(r.Confirm) == 0
	d.ValidateOnly = q.DryRun || !r.Done
	return m.published(call(d))
}

// Create implements adminapi.MirrorCreateOperation. exposure lists the reasons why copies could be read without a new ACL.
func (m *Manager) Create(ctx context.Context, q adminapi.DefineMirror, exposure []string) (adminapi.MirrorResult, error) {
	r, v, err := m.create(&q, exposure)
	if err != nil || !r.Done || q.DryRun {
		return r, err
	}
	return m.operate(ctx, q.Name, q.TimeoutMs, func(o *operation) (result, error) {
		if err := o.source.load(); err != nil {
			return r, unusable(m.o.BrokerID, err)
		}

		if q.Reverse {
			if r.Obstacles, err = o.reverse(r.Topics); err != nil {
				return r, err
			}
			r.Done, r.Partial = len(r.Obstacles) == 0, len(r.Obstacles) > 0
		}

		// The coordinator would do the same, but this way the topics exist when the command returns.
		unsynced, err := o.discover(o.source, v, nil)
		if err != nil {
			unsynced = failedTo("create the topics, which will be retried", err)
		}
		r.Warnings = append(r.Warnings, slices.DeleteFunc(unsynced, isConflict)...)
		return r, m.published(m.image.Load().EndOffset(), nil)
	})
}

// create checks the source and defines the mirror. It also returns the source's metadata, from which Create creates the topics.
func (m *Manager) create(q *adminapi.DefineMirror, exposure []string) (r result, _ *view, _ error) {
	image := m.image.Load()
	if !m.coordinates(image) {
		return r, nil, errDeposed
	}
	if !image.HasOwnFormats() {
		return r, nil, wire.Errorf(wire.UnsupportedVersion, "%s", metadata.OwnFormatsRequired("mirroring"))
	}

	release, err := m.admit()
	if err != nil {
		return r, nil, err
	}
	defer release()

	source := m.newClient(identity{name: q.Name})
	defer source.close()
	v, err := source.metadata(nil)
	if err != nil {
		return r, nil, unusable(m.o.BrokerID, err)
	}

	d := controller.MirrorDefinition{Name: q.Name, SourceClusterID: v.clusterID, Reverse: q.Reverse}
	if d.Settings, err = source.settingsWith(d.Settings, &q.Settings); err != nil {
		return r, nil, err
	}

	// Every broker reads its own connection file, and any of them may come to lead a copy.
	for _, probed := range m.broadcast(image, PeerRequest{Mirror: q.Name, Probe: true}) {
		if probed.err != nil {
			return r, nil, unusable(probed.broker, probed.err)
		}
		if probed.SourceClusterID != v.clusterID {
			return r, nil, wire.Errorf(wire.InconsistentClusterId, "%s.properties leads to cluster %s on broker %d, but to %s on broker %d. "+
				"Install the same file on every broker.", q.Name, v.clusterID, m.o.BrokerID, probed.SourceClusterID, probed.broker)
		}
	}

	r = source.preview(image, v, &d)
	if q.Reverse {
		candidates, obstacles, err := source.reversible(image, r.Topics)
		if err != nil {
			return r, nil, err
		}
		if q.DryRun {
			r.Obstacles = append(obstacles, source.previewReverse(candidates)...)
		}
	}

	err = m.define(q, d, exposure, &r, m.o.Controller.Create)
	r.Done = r.Done && len(r.Obstacles) == 0
	return r, v, err
}

// Update implements adminapi.MirrorUpdateOperation. It does not need the source. For exposure, see Create.
func (m *Manager) Update(_ context.Context, q adminapi.DefineMirror, exposure []string) (adminapi.MirrorResult, error) {
	image := m.image.Load()
	def, err := findMirror(image, q.Name)
	if err != nil {
		return result{}, err
	}
	if q.Reverse || def.Ended {
		return result{}, wire.Errorf(wire.InvalidRequest, "An update cannot reverse a mirror, or restart it after a failover. Create a new one.")
	}

	release, err := m.admit()
	if err != nil {
		return result{}, err
	}
	defer release()

	source := m.newClient(identityOf(def))
	defer source.close()
	if err := source.load(); err != nil {
		return result{}, unusable(m.o.BrokerID, err)
	}

	d := controller.MirrorDefinition{Name: q.Name, SourceClusterID: def.SourceClusterID}
	if d.Settings, err = source.settingsWith(def.MirrorSettings, &q.Settings); err != nil {
		return result{}, err
	}

	r := result{SourceClusterID: def.SourceClusterID}
	if v, err := source.metadata(nil); err == nil {
		r = source.preview(image, v, &d)
	} else {
		r.Warnings = failedTo("list the matching topics", err)
	}

	include, _ := newFilter(d.Settings.Topics) // settingsWith has validated both
	exclude, _ := newFilter(d.Settings.ExcludeTopics)
	for t, mt := range image.MirrorTopics(q.Name) {
		if mt.State.Copy() && (!include.matches(t.Name) || exclude.matches(t.Name)) {
			r.Warnings = append(r.Warnings, topicIssue(t.Name, "it remains in the mirror until you delete or promote it, because filters "+
				"only select new topics"))
		}
	}

	err = m.define(&q, d, exposure, &r, m.o.Controller.Update)
	return r, err
}
