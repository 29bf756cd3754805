package config

import "testing"

func TestConsoleMode(t *testing.T) {
	plain := ListenerAuth{Name: "OPEN"}
	scram := ListenerAuth{Name: "SCRAM", SASL: true, Mechanisms: []string{"OAUTHBEARER", "SCRAM-SHA-512"}}
	oauth := ListenerAuth{Name: "OAUTH", SASL: true, Mechanisms: []string{"OAUTHBEARER"}}
	mutual, controller := scram, scram
	mutual.ClientAuth, controller.Controller = "required", true
	of := func(l ...ListenerAuth) []ListenerAuth { return l }
	for name, c := range map[string]struct {
		node     NodeAuth
		mode     ConsoleMode
		listener string
	}{
		"unsecured":             {NodeAuth{Listeners: of(plain)}, ConsoleAnonymous, "OPEN"},
		"passwords":             {NodeAuth{Listeners: of(plain, oauth, scram), InterBroker: "OPEN"}, ConsoleClusterLogin, "SCRAM"},
		"tokens":                {NodeAuth{Listeners: of(plain, oauth)}, ConsoleLocked, ""},
		"optional certificates": {NodeAuth{Listeners: of(ListenerAuth{Name: "SSL", ClientAuth: "requested"})}, ConsoleLocked, ""},
		"SASL and certificates": {NodeAuth{Listeners: of(plain, mutual)}, ConsoleLocked, ""},
		"controller":            {NodeAuth{Listeners: of(plain, controller)}, ConsoleLocked, ""},
		"authorizer":            {NodeAuth{Listeners: of(plain), DenyByDefault: true}, ConsoleLocked, ""},
		"users file":            {NodeAuth{Listeners: of(plain, oauth), UsersFile: true, AllowAnonymous: true}, ConsoleUsersFile, "OPEN"},
		"opt-in":                {NodeAuth{Listeners: of(plain, scram), AllowAnonymous: true}, ConsoleAnonymous, "OPEN"},
		"opt-in, no listener":   {NodeAuth{Listeners: of(scram), AllowAnonymous: true}, ConsoleClusterLogin, "SCRAM"},
	} {
		if got := c.node.Console(); got.Mode != c.mode || got.Listener != c.listener {
			t.Errorf("%s: %+v, want mode %d on %q", name, got, c.mode, c.listener)
		}
	}
}
