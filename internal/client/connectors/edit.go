package connectors

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
)

// ClassKey is the config that selects a connector's plug-in.
const ClassKey = "connector.class"

// Config is a connector's configuration. Connect allows null values, which an edit must preserve.
type Config map[string]*string

// Strings returns the values that are not null.
func (c Config) Strings() map[string]string {
	all := make(map[string]string, len(c))
	for key, value := range c {
		if value != nil {
			all[key] = *value
		}
	}
	return all
}

// Patched returns a copy of c with the values of patch, in which null removes a key.
func (c Config) Patched(patch Config) Config {
	result := Config{}
	maps.Copy(result, c)
	for key, value := range patch {
		result[key] = value
		if value == nil {
			delete(result, key)
		}
	}
	return result
}

// Plugin is a connector plug-in that is installed on a worker.
type Plugin struct {
	Class   string `json:"class"`
	Type    string `json:"type"`
	Version string `json:"version"`
}

// Definition describes a config of a plug-in.
type Definition struct {
	Name          string `json:"name"`
	Type          string `json:"type"` // a ConfigDef.Type, such as STRING or PASSWORD
	Required      bool   `json:"required"`
	Default       string `json:"default_value"`
	Importance    string `json:"importance"`
	Documentation string `json:"documentation"`
	Group         string `json:"group"`
}

// IsPassword reports whether the plug-in declares the config as a secret.
func (d Definition) IsPassword() bool { return d.Type == "PASSWORD" }

// Validated is a worker's verdict on one config. Definition is empty for a config that the plug-in does not declare.
type Validated struct {
	Definition Definition `json:"definition"`
	Value      struct {
		Name        string   `json:"name"`
		Recommended []string `json:"recommended_values"`
		Errors      []string `json:"errors"`
	} `json:"value"`
}

// Plugins returns the connector plug-ins of the worker that handles the request.
func (c Cluster) Plugins(ctx context.Context) (all []Plugin, err error) {
	err = c.do(ctx, Request{Method: http.MethodGet, Path: "/connector-plugins"}, &all)
	return all, err
}

// Definitions returns the configs that a plug-in declares. It requires Kafka Connect 3.2 (KIP-769).
func (c Cluster) Definitions(ctx context.Context, class string) (all []Definition, err error) {
	err = c.do(ctx, Request{Method: http.MethodGet, Path: "/connector-plugins/" + url.PathEscape(class) + "/config"}, &all)
	return all, err
}

// Config returns a connector's configuration, including its secrets.
func (c Cluster) Config(ctx context.Context, connector string) (config Config, err error) {
	err = c.do(ctx, Request{Method: http.MethodGet, Path: configPath(connector)}, &config)
	return config, err
}

// Validate has a worker check a configuration. The plug-in may connect to the systems that the configuration names.
func (c Cluster) Validate(ctx context.Context, config Config) ([]Validated, error) {
	var result struct {
		Configs []Validated `json:"configs"`
	}
	path := "/connector-plugins/" + url.PathEscape(config.Strings()[ClassKey]) + "/config/validate"
	err := c.do(ctx, Request{Method: http.MethodPut, Path: path, Body: config}, &result)
	return result.Configs, err
}

// Create returns the request that creates a connector. It fails with status 409 if the connector exists.
func Create(connector string, config Config) Request {
	return Request{Method: http.MethodPost, Path: "/connectors", Body: map[string]any{"name": connector, "config": config}}
}

// Patch returns the request that changes some of a connector's configs (KIP-477). A null value removes a key.
func Patch(connector string, patch Config) Request {
	return Request{Method: http.MethodPatch, Path: configPath(connector), Body: patch}
}

// Delete returns the request that deletes a connector.
func Delete(connector string) Request {
	return Request{Method: http.MethodDelete, Path: pathOf(connector)}
}

// Update applies a patch. Workers before Kafka 3.8 do not support PATCH, so they receive the complete configuration.
func (c Cluster) Update(ctx context.Context, connector string, patch, complete Config) error {
	err := c.Do(ctx, Patch(connector, patch))
	if rejected, ok := errors.AsType[*Error](err); ok && rejected.Status == http.StatusMethodNotAllowed {
		return c.Do(ctx, Request{Method: http.MethodPut, Path: configPath(connector), Body: complete})
	}
	return err
}

func configPath(connector string) string {
	return pathOf(connector) + "/config"
}
