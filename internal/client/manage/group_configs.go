package manage

import (
	"cmp"
	"maps"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/config"
)

// GroupConfigChange changes the configs of a group.
type GroupConfigChange struct {
	ConfigChange
	DeadLetterTopic string `json:"deadLetterTopic,omitempty" doc:"A topic for copies of failed records, which is created or configured as needed."`
}

// Configs returns the change, including the configs that DeadLetterTopic stands for.
func (c GroupConfigChange) Configs() ConfigChange {
	if c.DeadLetterTopic != "" {
		c.Set = maps.Collect(maps.All(c.Set))
		c.Set[config.DeadLetterTopicKey] = c.DeadLetterTopic
		c.Set[config.DeadLetterCopyKey] = cmp.Or(c.Set[config.DeadLetterCopyKey], "true")
	}
	return c.ConfigChange
}

// ChangeGroupConfigs sets and removes configs of a group atomically, once any dead-letter topic is ready. The group does not have to exist.
func (op *Operation) ChangeGroupConfigs(group string, req GroupConfigChange) (done jsontype.Done, err error) {
	const kind = kmsg.ConfigResourceTypeGroupConfig
	change := req.Configs()
	if err := CheckConfigChange(change); err != nil {
		return done, err
	}

	admin := op.Manager.Resources()
	named, listing := resources.ConfigChange{Name: group, Set: change.Set, Unset: change.Unset}, admin.ListGroupsOnce(op)
	if err := admin.CheckDelay(op, named, resources.Planned{}, listing); err != nil {
		return done, err
	}

	line := op.Manager.BrolgaCommand("group", "alter").On(group).addMap("--set", req.Set)
	line.AddIf(len(req.Unset) > 0, "--unset", strings.Join(req.Unset, ","))
	var prepared jsontype.Done
	var planned resources.Planned
	if topic := req.DeadLetterTopic; topic != "" {
		line.Add("--dead-letter-topic", topic)
		planned.Topics = map[string]map[string]string{topic: {config.DeadLetterEnableKey: "true"}}
		if prepared, err = op.prepareDeadLetterTopic(topic, planned.Topics[topic]); err != nil {
			return done, err
		}
	}

	if _, err := op.Manager.AlterConfigs(op, kind, group, change, op.DryRun); err != nil {
		return done, err
	}
	message := "The configs of group " + group + " will be changed."
	if !op.DryRun {
		message = "The configs of group " + group + " were changed."
		op.LogChange(history.Event{Group: group, Sentence: message})
	}

	current, _ := admin.Configs(op, kind, group) // the user may be allowed only to change them
	return jsontype.Done{
		DryRun: op.DryRun, Command: line.String(), Message: strings.TrimSpace(prepared.Message + " " + message),
		Warnings: admin.GroupWarnings(op, named, current[group], planned, listing),
	}, nil
}

// prepareDeadLetterTopic creates a topic that accepts dead letters, or sets the configs in enable on an existing one. It fails without a
// change if that would not be enough. The message is empty if there is nothing to do.
func (op *Operation) prepareDeadLetterTopic(topic string, enable map[string]string) (done jsontype.Done, err error) {
	// The first check is of the topic as it is, and the second of the topic as it would be after the change.
	admin := op.Manager.Resources()
	if admin.DeadLetterWarning(op, topic, nil, nil) == "" {
		return done, nil
	}
	if warning := admin.DeadLetterWarning(op, topic, nil, enable); warning != "" {
		return done, failure.Invalid("deadLetterTopic", warning+" Nothing was changed.")
	}

	permission := "CREATE"
	if _, _, err = op.Manager.FindTopic(op, topic); err == nil {
		permission = "ALTER_CONFIGS"
		done, err = op.ChangeTopicConfigs(topic, ConfigChange{Set: enable})
	} else {
		done, err = op.CreateTopic(resources.NewTopic{Name: topic, Configs: admin.DeadLetterTopicConfigs(op)})
	}
	if failure.Denied(err) {
		err = failure.NeedOnTopic(permission, topic)
	}
	return done, err
}
