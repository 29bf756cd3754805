package tokens

import (
	"cmp"

	"github.com/brolga-io/brolga/internal/cli/joptsimple"
)

// options are the options of kafka-delegation-tokens.
type options struct {
	parser *joptsimple.Parser
	set    *joptsimple.OptionSet

	bootstrap, commandConfig               *joptsimple.Option
	create, renew, expire, describe        *joptsimple.Option
	owner, renewer, hmac                   *joptsimple.Option
	maxLifetime, renewPeriod, expiryPeriod *joptsimple.Option
}

func newOptions() *options {
	p := joptsimple.NewParser()
	o := &options{parser: p}
	o.bootstrap = p.Accepts("bootstrap-server", "REQUIRED: server(s) to use for bootstrapping.").WithRequired("")
	o.commandConfig = p.Accepts("command-config", "REQUIRED: A property file containing configs to be passed to Admin Client. "+
		"Token management operations are allowed in secure mode only. This config file is used to pass security related configs.").
		WithRequired("")

	o.create = p.Accepts("create", "Create a new delegation token. Use --renewer-principal option to pass renewer principals.")
	o.renew = p.Accepts("renew", "Renew delegation token. Use --renew-time-period option to set renew time period.")
	o.expire = p.Accepts("expire", "Expire delegation token. Use --expiry-time-period option to expire the token.")
	o.describe = p.Accepts("describe", "Describe delegation tokens for the given principals. Use --owner-principal to pass "+
		"owner/renewer principals. If --owner-principal option is not supplied, all the user-owned tokens and tokens where the user "+
		"has Describe permissions will be returned.")

	const principal = " is a Kafka principal. They should be in principalType:name format."
	o.owner = p.Accepts("owner-principal", "owner"+principal).WithOptional("")
	o.renewer = p.Accepts("renewer-principal", "renewer"+principal).WithOptional("")

	o.maxLifetime = p.Accepts("max-life-time-period", "Max life period for the token in milliseconds. If the value is -1, then token "+
		"max life time will default to the server side config value of (delegation.token.max.lifetime.ms).").WithOptional("").OfType("Long")
	o.renewPeriod = p.Accepts("renew-time-period", "Renew time period in milliseconds. If the value is -1, then the renew time period "+
		"will default to the server side config value of (delegation.token.expiry.time.ms).").WithOptional("").OfType("Long")
	o.expiryPeriod = p.Accepts("expiry-time-period", "Expiry time period in milliseconds. If the value is -1, then the token will get "+
		"invalidated immediately.").WithOptional("").OfType("Long")
	o.hmac = p.Accepts("hmac", "HMAC of the delegation token").WithOptional("")
	return o
}

// check validates the combination of options.
func (o *options) check() error {
	if joptsimple.CountGiven(o.set, o.create, o.renew, o.expire, o.describe) != 1 {
		return joptsimple.Usage("Command must include exactly one action: --create, --renew, --expire or --describe")
	}

	required := []*joptsimple.Option{o.bootstrap, o.commandConfig}
	switch {
	case o.set.Has(o.create):
		required = append(required, o.maxLifetime)
	case o.set.Has(o.renew):
		required = append(required, o.hmac, o.renewPeriod)
	case o.set.Has(o.expire):
		required = append(required, o.hmac, o.expiryPeriod)
	}

	return cmp.Or(
		joptsimple.RequireOptions(o.set, required...),
		joptsimple.RejectOptions(o.set, o.create, o.hmac, o.renewPeriod, o.expiryPeriod),
		joptsimple.RejectOptions(o.set, o.renew, o.renewer, o.maxLifetime, o.expiryPeriod, o.owner),
		joptsimple.RejectOptions(o.set, o.expire, o.maxLifetime, o.renewPeriod, o.owner),
		joptsimple.RejectOptions(o.set, o.describe, o.renewPeriod, o.maxLifetime, o.hmac, o.expiryPeriod),
	)
}
