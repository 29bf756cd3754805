package security

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/oauth"
)

// reservedSubjectsKey lists further user names that no token may have.
const reservedSubjectsKey = "sasl.oauthbearer.reserved.subjects"

// ownTokenTimeout limits the wait for this node's own token.
const ownTokenTimeout = 5 * time.Second

// tokenIdentity is the user as which this node authenticates with a token.
type tokenIdentity struct {
	provider [3]string // see Listeners.provider
	token    func(context.Context) (string, error)
	claim    string                 // the claim that holds the user name
	known    atomic.Pointer[string] // the user name, once a token has been obtained
}

// name returns the user name, which is only known once the provider has issued a token.
func (id *tokenIdentity) name() (string, error) {
	if name := id.known.Load(); name != nil {
		return *name, nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), ownTokenTimeout)
	defer cancel()
	token, err := id.token(ctx)
	if err != nil {
		return "", fmt.Errorf("cannot compare the token's user with this node's: %w", err)
	}

	name := oauth.UnverifiedClaim(token, id.claim)
	id.known.Store(&name)
	return name, nil
}

// provider returns the settings that determine what the user name in a listener's tokens means.
func (s *Listeners) provider(listener string) [3]string {
	get := s.tokenSettings(listener).Get
	return [3]string{get("sasl.oauthbearer.jwks.endpoint.url"), get("sasl.oauthbearer.expected.issuer"), get(subClaimKey)}
}

const subClaimKey = "sasl.oauthbearer.sub.claim.name"

// reserveNodeNames makes the listeners reject tokens whose user has the name of a node. All mechanisms share one namespace of
// users, so anyone who can choose a name at the identity provider would otherwise get the nodes' permissions.
func (s *Listeners) reserveNodeNames() {
	nodes := s.nodeNames()
	var identities []*tokenIdentity
	for listener, logins := range s.logins {
		if logins.own != nil && logins.own.Token != nil {
			identities = append(identities, &tokenIdentity{
				provider: s.provider(listener),
				token:    logins.own.Token,
				claim:    s.tokenSettings(listener).Get(subClaimKey),
			})
		}
	}

	for listener, logins := range s.logins {
		check, provider := logins.current.Tokens, s.provider(listener)
		if check == nil {
			continue
		}

		reserved := slices.Concat(nodes, s.cfg.List(s.cfg.ListenerKey(listener, auth.OAuthBearer, reservedSubjectsKey)))
		logins.current.Tokens = func(token string) (auth.Principal, int64, error) {
			user, untilMs, err := check(token)
			if err != nil {
				return auth.Principal{}, 0, err
			}
			isReserved := slices.Contains(reserved, user.Name) || s.mayBeOtherNode(user)
			if err := checkSubject(user.Name, provider, isReserved, identities); err != nil {
				return auth.Principal{}, 0, err
			}
			return user, untilMs, nil
		}
	}
}

// checkSubject returns an error if a provider may not issue tokens for a user. Only the provider of this node's own tokens
// may issue them for the node's name. reserved is set if the name is reserved for another reason.
func checkSubject(user string, provider [3]string, reserved bool, identities []*tokenIdentity) error {
	// The node's own names matter only to exempt a reserved name or to reject another provider. Otherwise they are not looked up, because
	// that may take a request to the provider.
	usesOtherProvider := slices.ContainsFunc(identities, func(id *tokenIdentity) bool { return id.provider != provider })
	if !reserved && !usesOtherProvider {
		return nil
	}

	for _, id := range identities {
		switch name, err := id.name(); {
		case err != nil:
			return err
		case name != user: // not this identity's name
		case id.provider == provider:
			return nil
		default:
			reserved = true // another provider's name for this node, unless a later identity has it from this provider too
		}
	}

	if reserved {
		return fmt.Errorf("%w: it belongs to a node or to a super user with a password, or it is in %s",
			auth.ReservedNameError(user), reservedSubjectsKey)
	}
	return nil
}

// SetScramUsers sets the function that reports whether the metadata has a SCRAM credential for a user. It must not be
// called while a listener is being served.
func (s *Listeners) SetScramUsers(has func(mechanism int8, user string) bool) { s.hasScram = has }

// mayBeOtherNode reports whether a super user has a password for a listener on which nodes log in with passwords. Each node
// may have a name of its own, and nothing distinguishes those names from an administrator's.
func (s *Listeners) mayBeOtherNode(user auth.Principal) bool {
	if s.authorizer == nil || !s.authorizer.IsSuper(user) {
		return false
	}
	hasScram := func(mechanism string) bool {
		return s.hasScram != nil && s.hasScram(auth.ScramNumber(mechanism), user.Name)
	}
	for _, l := range s.logins {
		_, hasPlain := l.current.Plain[user.Name]
		if len(l.nodeUsers) > 0 && (hasPlain || hasScram(auth.ScramSHA256) || hasScram(auth.ScramSHA512)) {
			return true
		}
	}
	return false
}

// nodeNames returns the users as which nodes authenticate without a token, as far as this node can know them.
func (s *Listeners) nodeNames() []string {
	names := []string{auth.Anonymous.Name} // a node on a listener without authentication
	for _, l := range s.logins {
		names = append(names, l.nodeUsers...)
	}
	for _, listener := range s.nodeListeners() {
		own := s.ownPrincipal(listener)
		names = append(names, own.Name)
		if s.authorizer == nil || s.logins[listener] != nil || own == auth.Anonymous {
			continue
		}
		// Each node may have a certificate of its own, whose distinguished name is then a super user.
		for _, super := range s.authorizer.Super {
			if strings.Contains(super.Name, "CN=") {
				names = append(names, super.Name)
			}
		}
	}
	return names
}
