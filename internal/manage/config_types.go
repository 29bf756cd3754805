package manage

// ConfigList contains the configs of a topic or a broker.
type ConfigList struct {
	Configs []Config `json:"configs" doc:"Sorted by name."`
}

// Config is a config with its effective value.
type Config struct {
	ConfigDoc
	Value    *string         `json:"value" doc:"null if the config is unset or sensitive."`
	Source   ConfigSource    `json:"source"`
	Synonyms []ConfigSynonym `json:"synonyms" doc:"Values that apply if this one is removed, in order of precedence."`
}

// ConfigDoc documents a config.
type ConfigDoc struct {
	Name      string   `json:"name"`
	Type      string   `json:"type" doc:"boolean, string, int, short, long, double, list, class, password."`
	Default   *string  `json:"default" doc:"null if there is no default or it is unknown."`
	Subject   string   `json:"subject" doc:"Category, such as Retention."`
	Doc       string   `json:"doc,omitempty"`
	Rule      string   `json:"rule,omitempty" doc:"Description of the valid values."`
	Values    []string `json:"values" doc:"The valid values, if they are enumerated."`
	Unit      string   `json:"unit,omitempty" doc:"Unit derived from the name, such as ms or bytes."`
	Sensitive bool     `json:"sensitive"`
	ReadOnly  bool     `json:"readOnly" doc:"Whether changing the config requires a broker restart."`
}

// ConfigSource is where a value was configured.
type ConfigSource string

// Values implements Enum.
func (ConfigSource) Values() []string {
	return []string{"topic", "broker", "cluster", "static", "default", "group", "client-metrics", "logger", "unknown"}
}

// ConfigSynonym is a value that applies if those before it are removed.
type ConfigSynonym struct {
	Name   string       `json:"name"`
	Value  *string      `json:"value"`
	Source ConfigSource `json:"source"`
}

// ConfigChange sets and unsets configs. If one of them fails, none is changed.
type ConfigChange struct {
	Set   map[string]string `json:"set,omitempty"`
	Unset []string          `json:"unset,omitempty" doc:"Configs to revert to their inherited or default values."`
}
