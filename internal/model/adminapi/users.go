package adminapi

import "slices"

// ConfiguredUsersOperation returns the ConfiguredUsers of the broker that serves it. Like DescribeUserScramCredentials, it requires
// DESCRIBE on the cluster.
const ConfiguredUsersOperation = "user.configured"

// ConfiguredUsers names the users whose passwords come from a node's configuration.
type ConfiguredUsers struct {
	// Nodes are the users as which nodes authenticate. A SCRAM credential in the metadata overrides their password.
	Nodes []string `json:"nodes,omitempty"`
	// Secret are the users whose SCRAM credential a pod sets from a Kubernetes Secret whenever it starts.
	Secret []string `json:"secret,omitempty"`
	// Plain are the users of the PLAIN mechanism, on which SCRAM credentials have no effect.
	Plain []string `json:"plain,omitempty"`
}

// Names returns all of the users. A name may be repeated.
func (u ConfiguredUsers) Names() []string { return slices.Concat(u.Nodes, u.Secret, u.Plain) }

// Advice says where the password of a user is defined and how to change it, or returns "" for an ordinary user. harmful is set if
// the user must not be given a SCRAM credential.
func (u ConfiguredUsers) Advice(user string) (advice string, harmful bool) {
	const procedure = " See docs/operate/credentials.md."
	switch {
	case slices.Contains(u.Nodes, user):
		return "The nodes log in to each other as " + user + ", with a password from their configuration (sasl.jaas.config). A stored " +
			"one can lock them out if they use SCRAM, and does not replace a PLAIN one. To change it, move the nodes to a second user." +
			procedure, true
	case slices.Contains(u.Secret, user):
		return "The password of " + user + " is in the Helm release's Secret, and every broker restores it when it starts. To change it, " +
			"replace that Secret." + procedure, true
	case slices.Contains(u.Plain, user):
		return "User " + user + " has a PLAIN password in the brokers' configuration (plain.sasl.jaas.config), which stays valid until " +
			"you change it there and restart each broker." + procedure, false
	}
	return "", false
}
