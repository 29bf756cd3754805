package api

import "github.com/brolga-io/brolga/internal/model/wire"

// DescribeUserScramCredentials (key 50), version 0 (KIP-554).
//
// Returns the mechanisms and iterations of users, but never salts or keys. An empty or null
// list means all users.
func (a *API) describeUserScramCredentials(
	c *Call, req *wire.DescribeUserScramCredentialsRequest,
) *wire.DescribeUserScramCredentialsResponse {
	resp := &wire.DescribeUserScramCredentialsResponse{ErrorMessage: noMessage()}
	allUsers, credentials := scramCredentials(c)

	requested := allUsers
	count := make(map[string]int, len(req.Users))
	if len(req.Users) > 0 {
		requested = nil
		for _, u := range req.Users {
			count[u.Name]++
			if count[u.Name] == 1 {
				requested = append(requested, u.Name)
			}
		}
	}

	for _, user := range requested {
		row := scramRow{User: user, CredentialInfos: credentials[user]}
		switch {
		case count[user] > 1:
			row = rejectScram(user, wire.DuplicateResource, "Cannot describe SCRAM credentials for the same user twice in a single request: ")
		case len(row.CredentialInfos) == 0:
			row = rejectScram(user, wire.ResourceNotFound, "Attempt to describe a user credential that does not exist: ")
		}
		resp.Results = append(resp.Results, row)
	}
	return resp
}

type scramRow = wire.DescribeUserScramCredentialsResponseDescribeUserScramCredentialsResult

func rejectScram(user string, code wire.ErrorCode, message string) scramRow {
	message += user
	return scramRow{User: user, ErrorCode: code, ErrorMessage: &message}
}

// scramCredentials returns all users, sorted, with their credentials.
func scramCredentials(c *Call) ([]string, map[string][]wire.DescribeUserScramCredentialsResponseCredentialInfo) {
	var users []string
	infos := make(map[string][]wire.DescribeUserScramCredentialsResponseCredentialInfo)
	for s := range c.Image.ScramCredentials() {
		if infos[s.User] == nil {
			users = append(users, s.User)
		}
		infos[s.User] = append(infos[s.User], wire.DescribeUserScramCredentialsResponseCredentialInfo{
			Mechanism: s.Mechanism, Iterations: s.Iterations,
		})
	}
	return users, infos
}
