package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/exposure"
	"github.com/brolga-io/brolga/internal/model/health"
)

// The values of a setting that has no text.
const notSet, hidden = "not set", "set to a hidden value"

// settings holds the distinct values that a cluster's brokers report for each key.
type settings map[string][]string

// settings describes all brokers. It omits the defaults of keys that brolga does not have.
func (c *cluster) settings() (settings, error) {
	byName := []string{exposure.AllowEveryoneKey} // brolga lists this key and the internal ones only on request
	for _, def := range config.BrokerDefs() {
		byName = append(byName, def.Name)
	}

	all := settings{}
	for _, broker := range c.brokers {
		values := map[string]string{}
		for _, names := range [][]string{nil, byName} {
			if err := c.describeBroker(broker, names, values); err != nil {
				return nil, err
			}
		}
		values[exposure.AllowEveryoneKey] = cmp.Or(values[exposure.AllowEveryoneKey], "false") // Kafka lists it only if it is set

		for name, value := range values {
			all[name] = slices.Compact(slices.Sorted(slices.Values(append(all[name], value))))
		}
	}
	return all, nil
}

// describeBroker adds the named settings of a broker to values, or all of them if names is nil.
func (c *cluster) describeBroker(broker int32, names []string, values map[string]string) error {
	return c.do(fmt.Sprint("describe broker ", broker), func(ctx context.Context) error {
		req := kmsg.NewPtrDescribeConfigsRequest()
		req.Resources = []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: fmt.Sprint(broker), ConfigNames: names},
		}
		resp, err := req.RequestWith(ctx, c.conn.Broker(int(broker)))
		if err != nil || len(resp.Resources) == 0 {
			return cmp.Or(err, errors.New("the response is empty"))
		}

		for _, entry := range resp.Resources[0].Configs {
			_, known := config.Broker(entry.Name)
			isDefault := entry.Source == kmsg.ConfigSourceDefaultConfig && !config.IsAuthorizerKey(entry.Name)
			switch {
			case isDefault && !known: // omitted, as settings describes
			case entry.Value != nil:
				values[entry.Name] = cmp.Or(*entry.Value, notSet)
			case entry.IsSensitive && !isDefault:
				values[entry.Name] = hidden
			default:
				values[entry.Name] = notSet
			}
		}
		return kerr.ErrorForCode(resp.Resources[0].ErrorCode)
	})
}

// value returns the values of a key as text, or unknown if the brokers do not report it.
func (s settings) value(name string) string {
	def, known := config.Broker(name)
	switch {
	case len(s[name]) > 0:
		return strings.Join(s[name], " or ")
	case s == nil || (known && !def.Own && !def.Internal):
		return unknown
	}
	return cmp.Or(def.Default, notSet) // Kafka lists the other keys if they are set
}

// isKnown reports whether a result of settings.value can be compared.
func isKnown(value string) bool { return value != unknown && !strings.Contains(value, hidden) }

// contrast ends a sentence with the values that a setting has in the two clusters.
func contrast(there, here string) string {
	return there + " in the source and " + here + " in the destination."
}

// checkSettings compares the broker settings that clients can see with the destination's, or without one with brolga's defaults.
// It sets a.sourceSettings and a.localSettings.
func (a *assessment) checkSettings() (err error) {
	a.localSettings = settings{exposure.AllowEveryoneKey: {"false"}}
	for _, def := range config.BrokerDefs() {
		a.localSettings[def.Name] = []string{cmp.Or(def.Default, notSet)}
	}
	var localErr error
	if a.destination != nil {
		a.localSettings, localErr = a.destination.settings()
	}
	a.sourceSettings, err = a.source.settings()
	if err := cmp.Or(err, localErr); err != nil {
		return err
	}

	names := sortedKeys(a.sourceSettings)
	names = append(names, without(sortedKeys(a.localSettings), names)...)
	var unread, foreign []string
	for _, name := range where(names, config.VisibleToClients) {
		_, _, base := config.SplitListenerPrefix(name)
		def, known := config.Broker(base)
		reason, ignored := config.NoEffect(name)
		sourceValue, localValue := a.sourceSettings.value(name), a.localSettings.value(name)
		switch {
		case config.IsAuthorizerKey(name) || (!known && sourceValue == notSet): // compareAuthorizers reports the former
		case !known:
			foreign = append(foreign, name)
		case sourceValue == unknown || localValue == unknown || (!isKnown(sourceValue) && !isKnown(localValue)):
			unread = append(unread, name)
		case ignored && sourceValue != cmp.Or(def.Default, notSet):
			a.add(health.Warning, "setting "+name, "It is "+sourceValue+" in the source, but "+reason+".",
				"Check that no application depends on it.")
		case sourceValue != localValue:
			a.add(health.Warning, "setting "+name, "It is "+contrast(sourceValue, localValue),
				"If an application depends on it, set it in the destination. Check the file with brolga doctor before you restart.")
		}
	}

	a.addList(health.Notice, "settings", "brolga does not have these settings of the source: ", foreign,
		"Check that no application depends on them.")
	a.addList(health.Notice, "settings", "These are unknown, because a broker hides or lacks them: ", unread, "Compare the brokers' files.")
	return nil
}

// checkGroupConfigs compares the configs of groups. A group can have configs before it has members or offsets.
func (a *assessment) checkGroupConfigs(existing kadm.ListedGroups) error {
	configured, err := call(a.source, "list the configured groups", a.source.manager.ConfiguredGroups)
	if !errors.Is(err, errors.ErrUnsupported) { // Kafka lists them from 4.1 on
		a.warnOnError("configs of unused groups", err)
	}
	groups := where(append(existing.Groups(), without(configured, existing.Groups())...), a.permittedGroups().matches)

	var copies map[string]resources.Configs
	if a.destination != nil {
		copies, err = a.destination.groupConfigs(groups...)
		a.warnOnError("group configs", err)
	}

	originals, err := a.source.groupConfigs(groups...)
	if errors.Is(err, kerr.InvalidRequest) { // groups have configs from Kafka 4.0 on
		return nil
	}

	for group, original := range originals {
		local := copies[group]
		for _, key := range sortedKeys(original.Dynamic) {
			if _, known := config.Group(key); !known {
				a.add(health.Warning, "group "+group, "brolga does not support "+key+", so it is not copied.",
					"Check that no application depends on it.")
			}
		}
		for _, key := range sortedKeys(local.Dynamic) {
			if there, here := cmp.Or(original.Effective[key], notSet), local.Effective[key]; there != here {
				a.add(health.Warning, "group "+group, key+" is "+contrast(there, here)+" The destination's value wins, unless the mirror "+
					"was created with --reverse.",
					"To get the source's instead, run brolga group alter "+wording.ShellQuote(group)+" --unset "+key+" before the group moves.")
			}
		}
	}
	return err
}
