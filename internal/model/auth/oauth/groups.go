package oauth

import (
	"errors"
	"fmt"
	"strings"

	"github.com/brolga-io/brolga/internal/model/auth"
)

// GroupsClaimKey is the setting that names the claim with a user's groups.
const GroupsClaimKey = "sasl.oauthbearer.groups.claim.name"

// principalOf returns the user and the groups in a token's claims. Groups are not reported if groupsClaim is "".
func principalOf(claims map[string]any, userClaim, groupsClaim string) (auth.Principal, error) {
	name, _ := claims[userClaim].(string)
	if strings.TrimSpace(name) == "" {
		return auth.Principal{}, fmt.Errorf("the token's %s claim does not contain a user name", userClaim)
	}

	user := auth.User(name)
	if groupsClaim == "" {
		return user, nil
	}

	names, err := groupNames(claims, groupsClaim)
	if err == nil {
		user.Groups, err = auth.NewGroups(names...)
	}
	if err != nil {
		return auth.Principal{}, fmt.Errorf("the token's %s claim is invalid: %w", groupsClaim, err)
	}
	return user, nil
}

// groupNames returns the names in a claim. Providers omit the claim of a user without groups. Anything that might hide a
// group is an error, because that group could have a DENY.
func groupNames(claims map[string]any, claim string) ([]string, error) {
	// OpenID Connect's distributed claims, and Microsoft Entra's marker for a user with too many groups.
	distributed, _ := claims["_claim_names"].(map[string]any)
	if distributed[claim] != nil || (claim == "groups" && claims["hasgroups"] != nil) {
		return nil, errors.New("the provider left the groups out of the token; configure it to send only those that the cluster uses")
	}

	switch value := claims[claim].(type) {
	case nil: // no claim has this exact name, so it may be a path
		return nestedGroupNames(claims, claim)
	case string:
		if strings.ContainsAny(value, ", ;") {
			return nil, errors.New("it is a string that could be one group or several; configure the provider to send an array")
		}
		return []string{value}, nil
	case []any:
		names := make([]string, len(value))
		for i, v := range value {
			name, ok := v.(string)
			if !ok {
				return nil, errGroupsType
			}
			names[i] = name
		}
		return names, nil
	}
	return nil, errGroupsType
}

var errGroupsType = errors.New("expected an array of strings")

// nestedGroupNames follows a path such as realm_access.roles. The names in the path may contain dots themselves.
func nestedGroupNames(claims map[string]any, path string) ([]string, error) {
	// The longest name that exists is followed.
	for i := strings.LastIndexByte(path, '.'); i >= 0; i = strings.LastIndexByte(path[:i], '.') {
		switch inner := claims[path[:i]].(type) {
		case nil:
		case map[string]any:
			return groupNames(inner, path[i+1:])
		default:
			return nil, fmt.Errorf("%s is not an object", path[:i])
		}
	}
	return nil, nil
}

// UnverifiedClaim returns a string claim of a token that this process has obtained itself, or "".
func UnverifiedClaim(token, claim string) string {
	_, rest, _ := strings.Cut(token, ".")
	content, _, _ := strings.Cut(rest, ".")
	var claims map[string]any
	if decodePart(content, &claims) != nil {
		return ""
	}
	value, _ := claims[claim].(string)
	return value
}
