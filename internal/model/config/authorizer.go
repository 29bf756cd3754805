package config

import "slices"

// everyoneKey and superUsersKey belong to Kafka's authorizer, not to the broker. They apply only if
// authorizer.class.name is set.
const (
	authorizerKey = "authorizer.class.name"
	everyoneKey   = "allow.everyone.if.no.acl.found"
	superUsersKey = "super.users"
)

// authorizers are the class names of Kafka's own authorizer, past and present.
var authorizers = []string{
	"org.apache.kafka.metadata.authorizer.StandardAuthorizer",
	"kafka.security.authorizer.AclAuthorizer",
	"kafka.security.auth.SimpleAclAuthorizer",
}

// IsAuthorizerKey reports whether a key belongs to Kafka's authorizer.
func IsAuthorizerKey(name string) bool { return name == everyoneKey || name == superUsersKey }

// Ignored returns the keys from Unknown that have no effect. Authorizer keys are excluded if an authorizer is
// configured.
func (s *Static) Ignored() []string {
	if s.set[authorizerKey] == "" {
		return s.unknown
	}
	return slices.DeleteFunc(slices.Clone(s.unknown), IsAuthorizerKey)
}

// Authorizer returns the values of super.users and allow.everyone.if.no.acl.found. on is false if no authorizer is
// configured.
func (s *Static) Authorizer() (superUsers string, everyone, on bool) {
	return s.superUsers, s.everyone, s.String(authorizerKey) != ""
}
