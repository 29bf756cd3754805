package config

// Type is the type of a key's value; the numbers are those of DescribeConfigs.
type Type int8

// The types of Kafka's ConfigDef.
const (
	Unknown Type = iota
	Boolean
	String
	Int
	Short
	Long
	Double
	List
	Class
	Password
)

// String returns the type's name as Kafka writes it.
func (t Type) String() string {
	switch t {
	case Boolean:
		return "BOOLEAN"
	case String:
		return "STRING"
	case Int:
		return "INT"
	case Short:
		return "SHORT"
	case Long:
		return "LONG"
	case Double:
		return "DOUBLE"
	case List:
		return "LIST"
	case Class:
		return "CLASS"
	case Password:
		return "PASSWORD"
	}
	return "UNKNOWN"
}

// Importance ranks a key for documentation. It does not affect behavior.
type Importance int8

// The importance levels of Kafka's ConfigDef.
const (
	High Importance = iota
	Medium
	Low
)

// String returns the importance as Kafka writes it.
func (i Importance) String() string {
	switch i {
	case High:
		return "HIGH"
	case Medium:
		return "MEDIUM"
	}
	return "LOW"
}

// UpdateMode reports whether a broker key can be changed while the broker runs.
type UpdateMode int8

// The update modes of KIP-226.
const (
	ReadOnly    UpdateMode = iota // static only; a change requires a restart
	PerBroker                     // dynamic, for one broker only
	ClusterWide                   // dynamic, for one broker or for all
)

// String returns the mode as Kafka's documentation writes it.
func (m UpdateMode) String() string {
	switch m {
	case PerBroker:
		return "per-broker"
	case ClusterWide:
		return "cluster-wide"
	}
	return "read-only"
}

// Def is the definition of a config key.
type Def struct {
	Name       string
	Type       Type
	Default    string // canonical form; empty if Null or Required
	Null       bool   // the default is null
	Required   bool   // there is no default: the key must be set
	Rule       Rule   // allowed values, beyond the type
	Importance Importance
	Update     UpdateMode // broker keys only
	Internal   bool       // accepted, but omitted from DescribeConfigs
	Synonyms   []string   // fallback keys, in order of precedence
	Doc        string     // one-line description

	DynamicOnly bool // a broker key that cannot be set in a file
	Own         bool // specific to brolga
}

// HasDefault reports whether the key has a default that is not null.
func (d Def) HasDefault() bool { return !d.Null && !d.Required }

// Sensitive reports whether the value must never be shown or logged.
func (d Def) Sensitive() bool { return d.Type == Password }
