package console

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/connectors"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// Limits on a connector's configuration and on what is shown of a worker's validation.
const (
	maxConnectorFields    = 2000
	maxConnectorOptions   = 100
	maxConnectorNameBytes = 500
	maxConnectorTextBytes = 2000
)

func (c *call) listConnectorPlugins() (view.ConnectorPlugins, error) {
	connect, err := c.findConnectCluster()
	if err != nil {
		return view.ConnectorPlugins{}, err
	}
	all, err := connect.Plugins(c)
	if err != nil {
		return view.ConnectorPlugins{}, connectProblem(err)
	}

	var v view.ConnectorPlugins
	for _, p := range all {
		v.Plugins = append(v.Plugins, view.ConnectorPlugin(p))
	}
	// A worker can have several versions of a plug-in. connector.plugin.version selects one.
	slices.SortStableFunc(v.Plugins, func(a, b view.ConnectorPlugin) int { return strings.Compare(a.Class, b.Class) })
	return v, nil
}

func (c *call) createConnector(in view.NewConnector) (view.ConnectorResult, error) {
	connect, err := c.findConnectCluster()
	if err != nil {
		return view.ConnectorResult{}, err
	}

	name := strings.TrimSpace(in.Name)
	if len(name) > maxConnectorNameBytes || name == "." || name == ".." || strings.ContainsFunc(name, unicode.IsControl) {
		return view.ConnectorResult{}, failure.Invalid("name",
			fmt.Sprintf("The name must have at most %d bytes and no control characters, and cannot be . or ..", maxConnectorNameBytes))
	}

	config := connectors.Config{}
	for key, value := range in.Config {
		config[key] = &value
	}
	config["name"] = &name
	result, secrets, err := c.validateConnector(connect, config, nil)
	if err != nil {
		return result, err
	}

	for _, key := range slices.Sorted(maps.Keys(in.Config)) {
		if in.Config[key] == connectors.Hidden {
			result.Warnings = append(result.Warnings, fmt.Sprintf("The value of %s is %q, which is the console's placeholder for a secret.",
				wording.Clip(key, 100), connectors.Hidden))
		}
	}

	result.Message, result.Command = "Connector "+name+" will be created.", curl(connect, connectors.Create(name, secrets.Mask(config)))
	if c.DryRun {
		return result, nil
	}

	if err := connect.Do(c, connectors.Create(name, config)); err != nil {
		return result, editProblem(err, secrets)
	}

	result.Message = "Connector " + name + " was created."
	c.LogChange(history.Event{Sentence: fmt.Sprintf("Connector %s (%s) was created on %s.",
		name, in.Config[connectors.ClassKey], connect.Name)})
	return result, nil
}

// editConnector sends only the configs that change, so the browser never needs the stored secrets.
func (c *call) editConnector(in view.ConnectorEdit) (view.ConnectorResult, error) {
	connect, err := c.findConnectCluster()
	if err != nil {
		return view.ConnectorResult{}, err
	}

	name := c.pathValue("connector")
	current, err := connect.Config(c, name)
	if err != nil {
		return view.ConnectorResult{}, connectProblem(err)
	}

	stored := connect.Secrets(c, current.Strings())
	patch := connectors.Config{} // a nil value removes a config
	for _, key := range in.Remove {
		patch[key] = nil
	}
	for key, value := range in.Set {
		if _, secret := stored[key]; !secret || value != connectors.Hidden { // the placeholder must not overwrite the secret
			patch[key] = &value
		}
	}
	if value, renamed := patch["name"]; renamed && (value == nil || *value != name) {
		return view.ConnectorResult{}, failure.Invalid("name", "A connector cannot be renamed.")
	}

	complete := current.Patched(patch)
	result, secrets, err := c.validateConnector(connect, complete, stored)
	if err != nil {
		return result, err
	}

	result.Message, result.Command = "Connector "+name+" will be updated.", curl(connect, connectors.Patch(name, secrets.Mask(patch)))
	if len(patch) == 0 {
		result.Message = "The configuration of connector " + name + " is unchanged."
	}
	if c.DryRun || len(patch) == 0 {
		return result, nil
	}

	if err := connect.Update(c, name, patch, complete); err != nil {
		return result, editProblem(err, secrets)
	}

	result.Message = "Connector " + name + " was updated."
	keys := wording.Clip(strings.Join(slices.Sorted(maps.Keys(patch)), ", "), 500)
	c.LogChange(history.Event{Sentence: fmt.Sprintf("Connector %s on %s was updated: %s.", name, connect.Name, keys)})
	return result, nil
}

func (c *call) deleteConnector() (jsontype.Done, error) {
	connect, err := c.findConnectCluster()
	if err != nil {
		return jsontype.Done{}, err
	}
	name := c.pathValue("connector")
	if _, err := connect.Config(c, name); err != nil {
		return jsontype.Done{}, connectProblem(err)
	}

	done := jsontype.Done{DryRun: c.DryRun, Message: "Connector " + name + " will be deleted.",
		Command: curl(connect, connectors.Delete(name))}
	if c.DryRun {
		return done, nil
	}

	if err := connect.Do(c, connectors.Delete(name)); err != nil {
		return jsontype.Done{}, connectProblem(err)
	}

	done.Message = "Connector " + name + " was deleted."
	c.LogChange(history.Event{Sentence: "Connector " + name + " was deleted from " + connect.Name + "."})
	return done, nil
}

// validateConnector has a worker validate a configuration, and returns the result and the configuration's secrets. Those
// in stored remain secret even if the new plug-in does not declare them. Invalid configs are an error, except in a dry run.
func (c *call) validateConnector(
	connect connectors.Cluster, config connectors.Config, stored connectors.Secrets,
) (view.ConnectorResult, connectors.Secrets, error) {
	result, values := view.ConnectorResult{Done: jsontype.Done{DryRun: c.DryRun}}, config.Strings()
	switch {
	case strings.Trim(values[connectors.ClassKey], ". ") == "":
		return result, nil, failure.Invalid("config."+connectors.ClassKey, "Select a plug-in (connector.class).")
	case len(config) > maxConnectorFields:
		return result, nil, failure.Invalid("config", fmt.Sprintf("A connector can have at most %d configs.", maxConnectorFields))
	}

	// The error is handled below, because the secrets are needed to redact it.
	results, err := connect.Validate(c, config)
	var definitions []connectors.Definition
	for _, r := range results {
		definitions = append(definitions, r.Definition)
	}
	secrets := connectors.FindSecrets(values, definitions)
	for key := range stored {
		secrets[key] = values[key]
	}
	if err != nil {
		return result, nil, editProblem(err, secrets)
	}

	var firstErr error
	for _, r := range results {
		field := connectorField(r, secrets)
		if len(field.Errors) > 0 {
			result.Errors++
			firstErr = cmp.Or(firstErr, failure.Invalid("config."+field.Name, field.Name+": "+field.Errors[0]))
		}
		if field.Name != "" && len(result.Fields) < maxConnectorFields {
			result.Fields = append(result.Fields, field)
		}
	}

	if c.DryRun {
		firstErr = nil
	}
	return result, secrets, firstErr
}

// connectorField describes a validated config. It omits the value, in which the worker has resolved config providers.
func connectorField(validated connectors.Validated, secrets connectors.Secrets) view.ConnectorField {
	def := validated.Definition
	name := cmp.Or(def.Name, validated.Value.Name)
	_, secret := secrets[name]
	field := view.ConnectorField{
		Name: name, Type: def.Type, Required: def.Required, Importance: def.Importance, Group: def.Group, Secret: secret || def.IsPassword(),
		Doc: wording.Clip(def.Documentation, maxConnectorTextBytes),
	}
	if !field.Secret {
		field.Default = wording.Clip(def.Default, maxConnectorTextBytes)
		field.Options = validated.Value.Recommended[:min(len(validated.Value.Recommended), maxConnectorOptions)]
	}

	for _, text := range validated.Value.Errors {
		if len(field.Errors) > 0 && strings.HasPrefix(text, "Invalid value null ") {
			continue // a value that cannot be parsed is then also validated as null
		}
		// A name such as key.converter, followed by a colon, would be mistaken for the start of a secret.
		text = wording.Clip(secrets.Redact(strings.Replace(text, " for configuration "+name+":", ":", 1)), maxConnectorTextBytes)
		if !slices.Contains(field.Errors, text) {
			field.Errors = append(field.Errors, text)
		}
	}
	return field
}

// editProblem is like connectProblem for a request that contained secrets, which the worker may quote.
func editProblem(err error, secrets connectors.Secrets) error {
	if rejected, ok := errors.AsType[*connectors.Error](err); ok {
		message := secrets.Redact(rejected.Message)
		if rejected.Status == http.StatusBadRequest {
			return failure.Invalid("", "Kafka Connect rejected the configuration: "+wording.Clip(message, 1000))
		}
		err = &connectors.Error{Status: rejected.Status, Message: message}
	}
	return connectProblem(err)
}
