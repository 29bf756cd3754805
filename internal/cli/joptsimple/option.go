package joptsimple

// Option is an option of a tool that uses jopt-simple.
type Option struct {
	Name         string
	desc         string
	argument     argumentKind
	argName      string // name of the argument in the help, may be empty
	ArgType      string // Java type of the argument: String, Integer, Long or Double
	defaultValue string
	hidden       bool      // accepted but not shown, because it belongs to other Kafka versions
	mandatory    bool      // the option is mandatory and is marked as such in the help
	onlyWith     []*Option // see AvailableIf
}

type argumentKind int

const (
	noArgument argumentKind = iota
	requiredArgument
	optionalArgument
)

// String returns the option's name in brackets, as in Kafka's error messages.
func (o *Option) String() string { return "[" + o.Name + "]" }

// WithRequired makes the option require a string argument, which the help calls argName.
func (o *Option) WithRequired(argName string) *Option {
	o.argument, o.argName, o.ArgType = requiredArgument, argName, "String"
	return o
}

// WithOptional lets the option take a string argument, which the help calls argName.
func (o *Option) WithOptional(argName string) *Option {
	o.argument, o.argName, o.ArgType = optionalArgument, argName, "String"
	return o
}

// OfType sets the Java type of the argument, such as "Integer".
func (o *Option) OfType(javaType string) *Option { o.ArgType = javaType; return o }

// DefaultsTo sets the default value of the argument.
func (o *Option) DefaultsTo(value string) *Option { o.defaultValue = value; return o }

// Mandatory makes the parser return an error if the option is missing.
func (o *Option) Mandatory() *Option { o.mandatory = true; return o }

// AvailableIf makes the option an error unless one of the others is given too.
func (o *Option) AvailableIf(others ...*Option) *Option { o.onlyWith = others; return o }

// Parser holds the options of a tool.
type Parser struct {
	options []*Option
	byName  map[string]*Option
	help    *Option
	version *Option
}

// NewParser returns a parser with the two options that every tool has.
func NewParser() *Parser {
	p := &Parser{byName: map[string]*Option{}}
	p.help = p.Accepts("help", "Print usage information.")
	p.version = p.Accepts("version", "Display Kafka version.")
	return p
}

// Accepts declares an option without an argument. The name has no leading dashes.
func (p *Parser) Accepts(name, desc string) *Option {
	o := &Option{Name: name, desc: desc}
	p.options = append(p.options, o)
	p.byName[name] = o
	return o
}

// AcceptsOld adds an option that only other Kafka versions have.
func (p *Parser) AcceptsOld(name string) *Option {
	o := p.Accepts(name, "")
	o.hidden = true
	return o
}
