//go:build integration

package compat

import (
	"bytes"
	"cmp"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// comparison is an input line for AuthOracle.java together with brolga's result for it.
type comparison struct{ line, ours string }

// mustAgree evaluates all comparisons with Kafka's own classes, checks that the results match, and returns their
// number.
func mustAgree(t *testing.T, checks []comparison) int {
	t.Helper()
	oracle := harness.JavaProgram(t, "broker", "AuthOracle")
	var in bytes.Buffer
	var queries []comparison
	for _, q := range checks {
		in.WriteString(q.line + "\n")
		if !strings.HasPrefix(q.line, "new\t") && !strings.HasPrefix(q.line, "acl\t") {
			queries = append(queries, q)
		}
	}
	if _, err := in.WriteTo(oracle.Stdin); err != nil {
		t.Fatal(err)
	}
	oracle.Stdin.Close()
	if code := oracle.Wait(t, waittest.Timeout); code != 0 {
		t.Fatalf("the oracle exited with %d: %s", code, oracle.Stderr)
	}
	responses := strings.Split(strings.TrimSuffix(oracle.Stdout.String(), "\n"), "\n")
	if len(responses) != len(queries) {
		t.Fatalf("got %d results for %d checks", len(responses), len(queries))
	}
	different := 0
	for i, a := range responses {
		if a == "" {
			a = "-" // brolga rejects a principal whose mapped name is empty
		}
		if a != queries[i].ours && different < 5 {
			different++
			t.Errorf("%q: Kafka says %q, brolga %q", queries[i].line, a, queries[i].ours)
		}
	}
	return len(responses)
}

func anyOf[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// oracleSeed returns BROLGA_ORACLE_SEED, with which make explore selects new inputs.
func oracleSeed(t *testing.T) uint64 {
	t.Helper()
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("BROLGA_ORACLE_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return seed
}

// TestACLOracle compares random authorization decisions with those of StandardAuthorizer. Two intended differences are
// excluded: Kafka compares single addresses as text, and in Kafka a name that starts with * escapes a wildcard DENY.
// BROLGA_ACL_ROUNDS=10 checks a million decisions.
func TestACLOracle(t *testing.T) {
	t.Parallel()
	rounds := 1
	if text := os.Getenv("BROLGA_ACL_ROUNDS"); text != "" {
		var err error
		if rounds, err = strconv.Atoi(text); err != nil {
			t.Fatal(err)
		}
	}
	first, queries := oracleSeed(t), 0
	for round := range rounds {
		seed := first + uint64(round)
		queries += mustAgree(t, randomDecisions(rand.New(rand.NewPCG(seed, 0))))
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
	t.Logf("%d decisions", queries)
}

// randomDecisions returns 100,000 authorization checks against 2,500 sets of ACLs.
func randomDecisions(r *rand.Rand) []comparison {
	const sets, perSet = 2500, 40
	operations := []auth.Operation{
		auth.Read, auth.Write, auth.Describe, auth.Delete, auth.Alter, auth.DescribeConfigs, auth.AlterConfigs, auth.Create,
	}
	name := func() string {
		if r.IntN(12) == 0 {
			return "*"
		}
		b := []byte(anyOf(r, "a", "b")) // use few names, so that many ACLs match the same resource
		for range r.IntN(3) {
			b = append(b, "aabb*"[r.IntN(5)])
		}
		return string(b)
	}
	decision := func(allowed bool) string {
		if allowed {
			return "ALLOWED"
		}
		return "DENIED"
	}
	var checks []comparison
	for range sets {
		authorizer := auth.Authorizer{Super: []auth.Principal{auth.User("root")}, AllowIfNoACL: r.IntN(3) == 0}
		checks = append(checks, comparison{line: fmt.Sprintf("new\t%v", authorizer.AllowIfNoACL)})
		acls := map[auth.ACL]bool{}
		for range r.IntN(12) {
			acls[auth.ACL{
				ResourceType: anyOf(r, auth.Topic, auth.Topic, auth.Topic, auth.Group), ResourceName: name(),
				PatternType: anyOf(r, auth.Literal, auth.Prefixed),
				Principal:   anyOf(r, "User:*", "User:a", "User:b", "Group:a"),
				Host:        anyOf(r, "*", "*", "*", "10.0.0.1", "10.0.0.0/30", "10.0.0.1/32", "::/64", "10.0.0.0/31"),
				Operation:   anyOf(r, append(operations, auth.All, auth.All, auth.All)...),
				Permission:  anyOf(r, auth.Allow, auth.Allow, auth.Allow, auth.Deny),
			}] = true
		}
		index := new(auth.Index).Change(nil, slices.Collect(maps.Keys(acls)))
		for a := range acls {
			checks = append(checks, comparison{line: fmt.Sprintf("acl\t%d\t%s\t%d\t%s\t%s\t%d\t%d",
				a.ResourceType, a.ResourceName, a.PatternType, a.Principal, a.Host, a.Operation, a.Permission)})
		}
		for i := range perSet {
			host := anyOf(r, "10.0.0.1", "10.0.0.3", "10.0.0.0", "::1")
			q := auth.Request{
				Principal: auth.Principal{Type: anyOf(r, "User", "User", "User", "Group"), Name: anyOf(r, "a", "b", "c", "root")},
				Host:      netip.MustParseAddr(host), Operation: anyOf(r, operations...), Resource: auth.Topic, Name: name(),
			}
			if i%10 == 0 && !strings.Contains(fmt.Sprint(acls), "/") { // Kafka does not support ranges here
				checks = append(checks, comparison{fmt.Sprintf("any\t%s\t%s\t%d\t%d", q.Principal, host, auth.Write, q.Resource), ""})
				q.Operation = auth.Write
				checks[len(checks)-1].ours = decision(authorizer.DecideAny(index, q))
				continue
			}
			checks = append(checks, comparison{fmt.Sprintf("ask\t%s\t%s\t%d\t%d\t%s", q.Principal, host, q.Operation, q.Resource, q.Name),
				decision(authorizer.Decide(index, &q).Allowed)})
		}
	}
	return checks
}

// TestNameOracle compares the formatting of certificate names and the results of principal mapping rules with Java's.
func TestNameOracle(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(oracleSeed(t), 1))
	types := []asn1.ObjectIdentifier{{2, 5, 4, 3}, {2, 5, 4, 3}, {2, 5, 4, 6}, {2, 5, 4, 7}, {2, 5, 4, 8}, {2, 5, 4, 9},
		{2, 5, 4, 10}, {2, 5, 4, 11}, {2, 5, 4, 5},
		{0, 9, 2342, 19200300, 100, 1, 25}, {0, 9, 2342, 19200300, 100, 1, 1}, {1, 2, 840, 113549, 1, 9, 1}}
	rules := []string{
		"DEFAULT", "", "RULE:^CN=(.*?),.*$/$1/", "RULE:^CN=(.*?),.*$/$1/L,DEFAULT",
		"RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U , RULE:^C=(..)$/land-$1/",
		`RULE:(.*)\/(.*)/$2\$x$1/,DEFAULT`, "RULE:^CN=([^,]*)(,.*)?$/$1$11/", "RULE:nothing/x/,RULE:^O=(.*)$/$1$2/",
		"RULE:CN=(.*?)(,.*)?/$1/", "RULE:.*/x/", "RULE:(.*)/$1@/", `RULE:(\w*=[^,]*),?.*/<$1>/`, "RULE:.*/$1/",
		"RULE:.*/a$/", "RULE:.*?(?<n>[a-z]+).*/${n}/", "RULE:(.*)/${n}/", `RULE:(.*)/x\$$1/L`,
	}
	var checks []comparison
	for range 4000 {
		var name pkix.RDNSequence
		for range 1 + r.IntN(4) {
			var set pkix.RelativeDistinguishedNameSET
			for range 1 + r.IntN(10)/9 {
				value := ""
				for range 1 + r.IntN(5) {
					value += anyOf(r, "a", "B", "7", " ", ",", "=", "+", "#", `"`, `\`, "<", ">", ";", "/", "é", "@", "_", ".", "*", "User:", "İ", "ß")
				}
				set = append(set, pkix.AttributeTypeAndValue{Type: anyOf(r, types...), Value: value})
			}
			name = append(name, set)
		}
		der, err := asn1.Marshal(name)
		if err != nil {
			t.Fatal(err)
		}
		text, err := auth.DistinguishedName(der)
		if err != nil {
			t.Fatal(err)
		}
		checks = append(checks, comparison{"name\t" + base64.StdEncoding.EncodeToString(der), text})
		rule := anyOf(r, rules...)
		parsed, err := auth.ParseNameRules(rule)
		if err != nil {
			t.Fatalf("%s: %v", rule, err)
		}
		principal, err := parsed.Name(text)
		if err != nil {
			principal = "-"
		}
		checks = append(checks, comparison{"rule\t" + rule + "\t" + text, principal})
	}
	mustAgree(t, checks)
}

// TestJAASOracle compares the parsing of sasl.jaas.config entries with Kafka's.
func TestJAASOracle(t *testing.T) {
	t.Parallel()
	const plain, scram = auth.PlainModule, auth.ScramModule
	var checks []comparison
	for _, text := range []string{
		plain + ` required username="a" password="b";`, scram + " REQUIRED username='a b' password=\"c\\\"d\\\\e\\tf\\101\\0601\" ;",
		plain + ` required;`,
		plain + ` required username="a"`, plain + ` username="a";`, plain + ` required username=a password=b-c_d$e.f;`,
		plain + ` required user_a=;`, plain, "", ";", "required",
		plain + ` required /* x */ user_alice = "x=y;z" // end`, plain + ` optional a="1" a="2";`,
		plain + ` required a="1"; ` + scram + ` required b="2";`,
		plain + ` required user_é="ü";`, plain + ` required a="b" "c"="d";`, plain + ` required a="" b='';`,
		plain + ` required a=="b";`, plain + ` required a "b";`,
	} {
		ours := "-"
		if e, err := auth.ParseJAAS(text); err == nil {
			var options []string
			for _, key := range slices.Sorted(maps.Keys(e.Options)) {
				options = append(options, key+"="+e.Options[key])
			}
			ours = e.Module + " {" + strings.Join(options, ", ") + "}"
		}
		checks = append(checks, comparison{"jaas\t" + text, ours})
	}
	mustAgree(t, checks)
}
