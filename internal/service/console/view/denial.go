package view

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
)

// DenialQuery filters the recent denials.
type DenialQuery struct {
	Search      string `json:"q,omitempty" doc:"Case-insensitive substring of the principal, host, resource name or client ID."`
	HideConsole bool   `json:"hideConsole,omitempty" doc:"Omit requests that have the console's client ID."`
}

// DenialList contains the recent denials of all nodes, newest first.
type DenialList struct {
	Denials  []Denial        `json:"denials" doc:"At most one page."`
	Total    int             `json:"total"`
	Matched  int             `json:"matched"`
	Warnings []string        `json:"warnings" doc:"Describes each node whose denials are missing."`
	AsOf     jsontype.Millis `json:"asOf"`
}

// Denial counts how often a principal at one host was denied an operation on a resource.
type Denial struct {
	Principal string              `json:"principal"`
	Host      string              `json:"host"`
	Resource  manage.ACLResource  `json:"resource"`
	Name      string              `json:"name"`
	Operation manage.ACLOperation `json:"operation"`
	Request   string              `json:"request" doc:"API of the last denied request, such as Produce."`
	ClientID  string              `json:"clientId" doc:"Client ID of the last denied request."`
	Console   bool                `json:"console" doc:"Whether the requests had the console's client ID."`
	Count     jsontype.Int64      `json:"count"`
	First     jsontype.Millis     `json:"first"`
	Last      jsontype.Millis     `json:"last"`
	Status    DenialStatus        `json:"status"`
	ACL       *manage.ACL         `json:"acl,omitempty" doc:"The missing ACL, the matching DENY ACL, or the ACL that now allows the operation."`
	Sentence  string              `json:"sentence"`
}

// DenialStatus is the result of evaluating a denied request with the current ACLs.
type DenialStatus string

// Statuses of a denial.
const (
	DenialMissingACL DenialStatus = "missingAcl"
	DenialByRule     DenialStatus = "denyAcl"
	DenialAllowed    DenialStatus = "allowed"
)

// Values implements Enum.
func (DenialStatus) Values() []string { return []string{"missingAcl", "denyAcl", "allowed"} }
