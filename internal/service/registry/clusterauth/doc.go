// Package clusterauth lets a standalone schema registry use the users and ACLs of its cluster.
//
// It evaluates no ACL and validates no token itself. It logs in to a broker with the user's own password or token, and
// asks for the user's permissions with each request. Users who have neither, such as those with a client certificate,
// are looked up over the registry's own connection. Without a response, there is no access, unless the cluster was last
// seen without an authorizer (unchecked.go).
package clusterauth
