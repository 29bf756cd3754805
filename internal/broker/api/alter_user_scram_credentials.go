package api

import "github.com/brolga-io/brolga/internal/model/wire"

// AlterUserScramCredentials (key 51), version 0 (KIP-554). The client sends salted passwords; the controller stores
// only the keys derived from them (controller/scram.go).
func (a *API) alterUserScramCredentials(c *Call, req *wire.AlterUserScramCredentialsRequest) *wire.AlterUserScramCredentialsResponse {
	configured := a.ConfiguredUsers.Names()
	if c.forwarded != nil {
		configured = append(configured, c.forwarded.configuredUsers...)
	}
	resp, err := a.controller(c).AlterUserScramCredentials(c.caller(a), req, configured...)
	if err == nil {
		a.AwaitMetadata()
		return resp
	}

	resp = &wire.AlterUserScramCredentialsResponse{}
	resp.SetDefaults()
	code, message := controllerError(err)
	// The response has one result for each user, however many changes name it.
	seen := make(map[string]bool, len(req.Deletions)+len(req.Upsertions))
	reject := func(user string) {
		if !seen[user] {
			seen[user] = true
			resp.Results = append(resp.Results, wire.AlterUserScramCredentialsResponseAlterUserScramCredentialsResult{
				User: user, ErrorCode: code, ErrorMessage: message,
			})
		}
	}

	for i := range req.Deletions {
		reject(req.Deletions[i].Name)
	}
	for i := range req.Upsertions {
		reject(req.Upsertions[i].Name)
	}
	return resp
}
