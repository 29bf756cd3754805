package auth

import (
	"errors"
	"strings"
)

// Principal identifies the sender of a request. The text form, such as User:alice, is only used in the protocol, logs
// and configuration.
type Principal struct {
	Type, Name string
	// Token is true if the client authenticated with a delegation token of this principal (KIP-48).
	Token bool
	// Groups holds the user's groups at the identity provider. They can differ between two logins of one user, so use
	// Identity as the key of anything that is counted per user.
	Groups Groups
}

// Principal types. Clients authenticate as users. ACLs can also name the groups and roles that users belong to.
const (
	UserType  = "User"
	GroupType = "Group"
	RoleType  = "Role"
)

// Anonymous is the principal of clients that do not have to authenticate.
var Anonymous = Principal{Type: UserType, Name: "ANONYMOUS"}

// User returns the principal of a user.
func User(name string) Principal { return Principal{Type: UserType, Name: name} }

// String formats a principal like Kafka: User:alice.
func (p Principal) String() string { return p.Type + ":" + p.Name }

// Is reports whether both are the same principal, regardless of how they authenticated.
func (p Principal) Is(other Principal) bool { return p.Name == other.Name && p.Type == other.Type }

// Identity returns the principal without the details of its login.
func (p Principal) Identity() Principal { return Principal{Type: p.Type, Name: p.Name} }

// ParsePrincipal parses User:alice. The name may contain colons.
func ParsePrincipal(text string) (Principal, error) {
	kind, name, ok := strings.Cut(text, ":")
	if !ok || kind == "" || name == "" {
		return Principal{}, errors.New("expected a string in format principalType:principalName but got " + text)
	}
	return Principal{Type: kind, Name: name}, nil
}

// ParsePrincipals parses super.users, a list of principals separated by semicolons.
func ParsePrincipals(text string) ([]Principal, error) {
	var all []Principal
	for part := range strings.SplitSeq(text, ";") {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		p, err := ParsePrincipal(part)
		if err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	return all, nil
}
