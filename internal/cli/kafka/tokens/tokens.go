package tokens

import (
	"encoding/base64"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// tool holds the state of one invocation of kafka-delegation-tokens.
type tool struct {
	*options
	env   *process.Env
	admin *adminclient.Client
}

// Run runs kafka-delegation-tokens.
func Run(env *process.Env, args []string) int {
	t := &tool{options: newOptions(), env: env}
	var err error
	t.set, err = t.parser.Read(env, args, "This tool helps to create, renew, expire, or describe delegation tokens.")
	if err == nil {
		err = t.check()
	}
	if err == nil {
		err = t.run()
	}
	if err != nil {
		return t.parser.End(env, err)
	}
	return 0
}

func (t *tool) run() error {
	props, err := connection.LoadPropsOption(t.set, t.commandConfig)
	if err != nil {
		return err
	}

	servers, err := t.set.Value(t.bootstrap)
	if err != nil {
		return err
	}
	if t.admin, err = adminclient.New(t.env, props, servers); err != nil {
		return err
	}
	defer t.admin.Close()

	switch {
	case t.set.Has(t.create):
		return t.createToken()
	case t.set.Has(t.renew):
		return t.changeExpiry("renew", t.renewPeriod, t.renewToken)
	case t.set.Has(t.expire):
		return t.changeExpiry("expire", t.expiryPeriod, t.expireToken)
	}
	return t.describeTokens()
}

// principals parses the values of an option.
func (t *tool) principals(o *joptsimple.Option) ([]auth.Principal, error) {
	var all []auth.Principal
	for _, text := range t.set.All(o) {
		p, err := auth.ParsePrincipal(strings.TrimSpace(text))
		if err != nil {
			return nil, java.IllegalArgument(err.Error())
		}
		all = append(all, p)
	}
	return all, nil
}

// listText formats principals like a Java list.
func listText(principals []auth.Principal) string {
	texts := make([]string, len(principals))
	for i, p := range principals {
		texts[i] = p.String()
	}
	return "[" + strings.Join(texts, ", ") + "]"
}

func (t *tool) createToken() error {
	renewers, err := t.principals(t.renewer)
	if err != nil {
		return err
	}
	req := kmsg.NewPtrCreateDelegationTokenRequest()
	if req.MaxLifetimeMillis, err = t.set.Number(t.maxLifetime); err != nil {
		return err
	}
	t.env.Outf("Calling create token operation with renewers :%s , max-life-time-period :%d\n", listText(renewers), req.MaxLifetimeMillis)

	for _, p := range renewers {
		req.Renewers = append(req.Renewers, kmsg.CreateDelegationTokenRequestRenewer{PrincipalType: p.Type, PrincipalName: p.Name})
	}

	owners, err := t.principals(t.owner)
	if err != nil {
		return err
	}
	if len(owners) > 0 {
		req.OwnerPrincipalType, req.OwnerPrincipalName = &owners[0].Type, &owners[0].Name
	}

	resp, err := adminclient.Call[*kmsg.CreateDelegationTokenResponse](t.admin, "createDelegationToken", req)
	if err == nil {
		err = java.BrokerError(resp.ErrorCode, nil)
	}
	if err != nil {
		return java.ExecutionFailed(err)
	}

	t.env.Outln("Created delegation token with tokenId : " + resp.TokenID)
	t.printTokens([]token{{
		id: resp.TokenID, hmac: resp.HMAC, renewers: renewers,
		owner:     auth.Principal{Type: resp.PrincipalType, Name: resp.PrincipalName},
		requester: auth.Principal{Type: resp.TokenRequesterPrincipalType, Name: resp.TokenRequesterPrincipalName},
		issueMs:   resp.IssueTimestamp, expiryMs: resp.ExpiryTimestamp, maxMs: resp.MaxTimestamp,
	}})
	return nil
}

// changeExpiry renews or expires a token with send, which returns the new expiry time.
func (t *tool) changeExpiry(verb string, period *joptsimple.Option, send func(hmac []byte, periodMs int64) (int64, error)) error {
	text, err := t.set.Value(t.hmac)
	if err != nil {
		return err
	}
	periodMs, err := t.set.Number(period)
	if err != nil {
		return err
	}
	t.env.Outf("Calling %[1]s token operation with hmac :%[2]s , %[1]s-time-period :%[3]d\n", verb, text, periodMs)

	hmac, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "=")) // Java does not require padding
	if err != nil {
		return java.IllegalArgument("Invalid value for --hmac: " + err.Error())
	}

	expiryMs, err := send(hmac, periodMs)
	if err != nil {
		return java.ExecutionFailed(err)
	}
	t.env.Outf("Completed %s operation. New expiry date : %s", verb, dateText(expiryMs))
	return nil
}

func (t *tool) renewToken(hmac []byte, periodMs int64) (int64, error) {
	req := kmsg.NewPtrRenewDelegationTokenRequest()
	req.HMAC, req.RenewTimeMillis = hmac, periodMs
	resp, err := adminclient.Call[*kmsg.RenewDelegationTokenResponse](t.admin, "renewDelegationToken", req)
	if err != nil {
		return 0, err
	}
	return resp.ExpiryTimestamp, java.BrokerError(resp.ErrorCode, nil)
}

func (t *tool) expireToken(hmac []byte, periodMs int64) (int64, error) {
	req := kmsg.NewPtrExpireDelegationTokenRequest()
	req.HMAC, req.ExpiryPeriodMillis = hmac, periodMs
	resp, err := adminclient.Call[*kmsg.ExpireDelegationTokenResponse](t.admin, "expireDelegationToken", req)
	if err != nil {
		return 0, err
	}
	return resp.ExpiryTimestamp, java.BrokerError(resp.ErrorCode, nil)
}

func (t *tool) describeTokens() error {
	owners, err := t.principals(t.owner)
	if err != nil {
		return err
	}

	if len(owners) == 0 {
		t.env.Outln("Calling describe token operation for current user.")
	} else {
		t.env.Outln("Calling describe token operation for owners: " + listText(owners))
	}

	req := kmsg.NewPtrDescribeDelegationTokenRequest()
	// Like Kafka's tool, send an empty list if there are no owners, although that selects no tokens.
	req.Owners = []kmsg.DescribeDelegationTokenRequestOwner{}
	for _, p := range owners {
		req.Owners = append(req.Owners, kmsg.DescribeDelegationTokenRequestOwner{PrincipalType: p.Type, PrincipalName: p.Name})
	}

	resp, err := adminclient.Call[*kmsg.DescribeDelegationTokenResponse](t.admin, "describeDelegationToken", req)
	if err == nil {
		err = java.BrokerError(resp.ErrorCode, nil)
	}
	if err != nil {
		return java.ExecutionFailed(err)
	}

	tokens := make([]token, len(resp.TokenDetails))
	for i, d := range resp.TokenDetails {
		tokens[i] = token{
			id: d.TokenID, hmac: d.HMAC,
			owner:     auth.Principal{Type: d.PrincipalType, Name: d.PrincipalName},
			requester: auth.Principal{Type: d.TokenRequesterPrincipalType, Name: d.TokenRequesterPrincipalName},
			issueMs:   d.IssueTimestamp, expiryMs: d.ExpiryTimestamp, maxMs: d.MaxTimestamp,
		}
		for _, r := range d.Renewers {
			tokens[i].renewers = append(tokens[i].renewers, auth.Principal{Type: r.PrincipalType, Name: r.PrincipalName})
		}
	}

	t.env.Outf("Total number of tokens : %d", len(tokens))
	t.printTokens(tokens)
	return nil
}

// token is a row of the output. Times are in Unix milliseconds.
type token struct {
	id                       string
	hmac                     []byte
	owner, requester         auth.Principal
	renewers                 []auth.Principal
	issueMs, expiryMs, maxMs int64
}

func (t *tool) printTokens(tokens []token) {
	const row = "\n%-15s %-30s %-15s %-15s %-25s %-15s %-15s %-15s\n"
	t.env.Outf(row, "TOKENID", "HMAC", "OWNER", "REQUESTER", "RENEWERS", "ISSUEDATE", "EXPIRYDATE", "MAXDATE")
	for _, tok := range tokens {
		t.env.Outf(row, tok.id, base64.StdEncoding.EncodeToString(tok.hmac), t.env.Cell(tok.owner.String()), t.env.Cell(tok.requester.String()),
			t.env.Cell(listText(tok.renewers)), dateText(tok.issueMs), dateText(tok.expiryMs), dateText(tok.maxMs))
	}
}

// dateText formats a time in the local time zone.
func dateText(ms int64) string { return time.UnixMilli(ms).Format("2006-01-02T15:04") }
