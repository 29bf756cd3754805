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
	at, err := c.findConnectCluster()
	if err != nil {
		return view.ConnectorPlugins{}, err
	}
	all, err := at.Plugins(c)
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
	at, err := c.findConnectCluster()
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
	v, secrets, err := c.validateConnector(at, config, nil)
	if err != nil {
		return v, err
	}

	for _, key := range slices.Sorted(maps.Keys(in.Config)) {
		if in.Config[key] == connectors.Hidden {
			v.Warnings = append(v.Warnings, fmt.Sprintf("The value of %s is %q, which is the console's placeholder for a secret.",
				wording.Clip(key, 100), connectors.Hidden))
		}
	}

	v.Message, v.Command = "Connector "+name+" will be created.", curl(at, connectors.Create(name, secrets.Mask(config)))
	if c.DryRun {
		return v, nil
	}

	if err := at.Do(c, connectors.Create(name, config)); err != nil {
		return v, editProblem(err, secrets)
	}

	v.Message = "Connector " + name + " was created."
	c.LogChange(history.Event{Sentence: fmt.Sprintf("Connector %s (%s) was created on %s.", name, in.Config[connectors.ClassKey], at.Name)})
	return v, nil
}

// editConnector sends only the configs that change, so the browser never needs the stored secrets.
func (c *call) editConnector(in view.ConnectorEdit) (view.ConnectorResult, error) {
	at, err := c.findConnectCluster()
	if err != nil {
		return view.ConnectorResult{}, err
	}

	name := c.pathValue("connector")
	current, err := at.Config(c, name)
	if err != nil {
		return view.ConnectorResult{}, connectProblem(err)
	}

	stored := at.Secrets(c, current.Strings())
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
	v, secrets, err := c.validateConnector(at, complete, stored)
	if err != nil {
		return v, err
	}

	v.Message, v.Command = "Connector "+name+" will be updated.", curl(at, connectors.Patch(name, secrets.Mask(patch)))
	if len(patch) == 0 {
		v.Message = "The configuration of connector " + name + " is unchanged."
	}
	if c.DryRun || len(patch) == 0 {
		return v, nil
	}

	if err := at.Update(c, name, patch, complete); err != nil {
		return v, editProblem(err, secrets)
	}

	v.Message = "Connector " + name + " was updated."
	keys := wording.Clip(strings.Join(slices.Sorted(maps.Keys(patch)), ", "), 500)
	c.LogChange(history.Event{Sentence: fmt.Sprintf("Connector %s on %s was updated: %s.", name, at.Name, keys)})
	return v, nil
}

func (c *call) deleteConnector() (jsontype.Done, error) {
	at, err := c.findConnectCluster()
	if err != nil {
		return jsontype.Done{}, err
	}
	name := c.pathValue("connector")
	if _, err := at.Config(c, name); err != nil {
		return jsontype.Done{}, connectProblem(err)
	}

	done := jsontype.Done{DryRun: c.DryRun, Message: "Connector " + name + " will be deleted.", Command: curl(at, connectors.Delete(name))}
	if c.DryRun {
		return done, nil
	}

	if err := at.Do(c, connectors.Delete(name)); err != nil {
		return jsontype.Done{}, connectProblem(err)
	}

	done.Message = "Connector " + name + " was deleted."
	c.LogChange(history.Event{Sentence: "Connector " + name + " was deleted from " + at.Name + "."})
	return done, nil
}

// validateConnector has a worker validate a configuration, and returns the result and the configuration's secrets. Those
// in stored remain secret even if the new plug-in does not declare them. Invalid configs are an error, except in a dry run.
func (c *call) validateConnector(
	at connectors.Cluster, config connectors.Config, stored connectors.Secrets,
) (view.ConnectorResult, connectors.Secrets, error) {
	v, values := view.ConnectorResult{Done: jsontype.Done{DryRun: c.DryRun}}, config.Strings()
	switch {
	case strings.Trim(values[connectors.ClassKey], ". ") == "":
		return v, nil, failure.Invalid("config."+connectors.ClassKey, "Select a plug-in (connector.class).")
	case len(config) > maxConnectorFields:
		return v, nil, failure.Invalid("config", fmt.Sprintf("A connector can have at most %d configs.", maxConnectorFields))
	}

	// The error is handled below, because the secrets are needed to redact it.
	results, err := at.Validate(c, config)
	var definitions []connectors.Definition
	for _, r := range results {
		definitions = append(definitions, r.Definition)
	}
	secrets := connectors.FindSecrets(values, definitions)
	for key := range stored {
		secrets[key] = values[key]
	}
	if err != nil {
		return v, nil, editProblem(err, secrets)
	}

	var first error
	for _, r := range results {
		f := connectorField(r, secrets)
		if len(f.Errors) > 0 {
			v.Errors++
			first = cmp.Or(first, failure.Invalid("config."+f.Name, f.Name+": "+f.Errors[0]))
		}
		if f.Name != "" && len(v.Fields) < maxConnectorFields {
			v.Fields = append(v.Fields, f)
		}
	}

	if c.DryRun {
		first = nil
	}
	return v, secrets, first
}

// connectorField describes a validated config. It omits the value, in which the worker has resolved config providers.
func connectorField(r connectors.Validated, secrets connectors.Secrets) view.ConnectorField {
	d := r.Definition
	name := cmp.Or(d.Name, r.Value.Name)
	_, secret := secrets[name]
	f := view.ConnectorField{
		Name: name, Type: d.Type, Required: d.Required, Importance: d.Importance, Group: d.Group, Secret: secret || d.IsPassword(),
		Doc: wording.Clip(d.Documentation, maxConnectorTextBytes),
	}
	if !f.Secret {
		f.Default = wording.Clip(d.Default, maxConnectorTextBytes)
		f.Options = r.Value.Recommended[:min(len(r.Value.Recommended), maxConnectorOptions)]
	}

	for _, text := range r.Value.Errors {
		if len(f.Errors) > 0 && strings.HasPrefix(text, "Invalid value null ") {
			continue // a value that cannot be parsed is then also validated as null
		}
		// A name such as key.converter, followed by a colon, would be mistaken for the start of a secret.
		text = wording.Clip(secrets.Redact(strings.Replace(text, " for configuration "+name+":", ":", 1)), maxConnectorTextBytes)
		if !slices.Contains(f.Errors, text) {
			f.Errors = append(f.Errors, text)
		}
	}
	return f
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
