package metadata

import (
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// imageWithACLs returns an image with ACLs such as "ALLOW User:a READ jobs *". The last two words are the topic, which is a prefix if it
// ends with "+", and the host. The role readers has the members User:member and Group:team.
func imageWithACLs(t *testing.T, acls []string) *Image {
	t.Helper()
	all := []wire.Record{
		&wire.RoleMemberRecord{Role: "readers", Member: "User:member"}, &wire.RoleMemberRecord{Role: "readers", Member: "Group:team"},
	}
	permissions := map[string]auth.Permission{"ALLOW": auth.Allow, "DENY": auth.Deny}
	operations := map[string]auth.Operation{"ALL": auth.All, "READ": auth.Read, "WRITE": auth.Write, "DESCRIBE": auth.Describe}
	for i, text := range acls {
		words, pattern := strings.Fields(text), auth.Literal
		name, prefixed := strings.CutSuffix(words[3], "+")
		if prefixed {
			pattern = auth.Prefixed
		}
		all = append(all, &wire.AccessControlEntryRecord{
			Id: wire.UUID{1, byte(i)}, ResourceType: int8(auth.Topic), ResourceName: name, PatternType: int8(pattern),
			Principal: words[1], Host: words[4], Operation: int8(operations[words[2]]), PermissionType: int8(permissions[words[0]]),
		})
	}

	editor := NewEditor(Empty())
	for _, record := range all {
		if err := editor.Apply(record); err != nil {
			t.Fatal(err)
		}
	}
	image, _ := editor.Publish(1, 1)
	return image
}

func TestExposingACL(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		acls         string
		allowIfNoACL bool
		want         string // the principal and the resource name of the result
	}{
		"no ACLs":                 {},
		"only the source":         {acls: "ALLOW User:a READ jobs *, DENY User:b READ jobs *"},
		"a console":               {acls: "ALLOW User:a READ jobs *, ALLOW User:console DESCRIBE * *"},
		"a reader of all topics":  {acls: "ALLOW User:mirror READ * *"},
		"a reader of both":        {acls: "ALLOW User:a ALL dlq.+ 10.0.0.1, ALLOW User:a READ jo+ *"},
		"a source for all users":  {acls: "ALLOW Group:team READ dlq.g *, ALLOW User:* READ jobs *"},
		"a role on the source":    {acls: "ALLOW User:member READ dlq.g *, ALLOW Group:team READ dlq.g *, ALLOW Role:readers READ jobs *"},
		"a DENY on both":          {acls: "ALLOW User:* READ * *, DENY User:b ALL * *"},
		"a DENY to write":         {acls: "ALLOW User:* READ * *, DENY User:* WRITE jobs *"},
		"both open":               {allowIfNoACL: true},
		"an open source":          {acls: "ALLOW User:a READ dlq.g *", allowIfNoACL: true},
		"closed by any operation": {acls: "ALLOW User:a WRITE dlq.g *, ALLOW User:a READ jobs *", allowIfNoACL: true},

		"a reader of the copies": {acls: "ALLOW User:a READ dlq.g *, ALLOW User:a WRITE jobs *", want: "User:a dlq.g"},
		"a prefix and ALL":       {acls: "ALLOW User:a ALL d+ *", want: "User:a d"},
		"copies for all users":   {acls: "ALLOW User:* READ dlq.g *, ALLOW User:a READ jobs *", want: "User:* dlq.g"},
		"another host":           {acls: "ALLOW User:a READ dlq.g *, ALLOW User:a READ jobs 10.0.0.1", want: "User:a dlq.g"},
		"a role on the copies":   {acls: "ALLOW Role:readers READ dlq.g *, ALLOW User:member READ jobs *", want: "Role:readers dlq.g"},
		"a DENY on the source":   {acls: "ALLOW User:a READ * *, DENY Group:team READ j+ *", want: "Group:team j"},
		"open copies":            {acls: "ALLOW User:a READ jobs *", allowIfNoACL: true, want: "User:* "},
	} {
		acls := strings.FieldsFunc(test.acls, func(r rune) bool { return r == ',' })
		got := ""
		if acl := imageWithACLs(t, acls).ExposingACL("dlq.g", "jobs", test.allowIfNoACL); acl != nil {
			got = acl.Principal + " " + acl.ResourceName
		}
		if got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestNobodyReadsOnlyTheCopiesWithoutAnExposingACL(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(words string) string {
		all := strings.Fields(words)
		return all[random.IntN(len(all))] + " "
	}
	team, err := auth.NewGroups("team")
	if err != nil {
		t.Fatal(err)
	}
	var requests []auth.Request
	for _, name := range []string{"a", "member", "team", "*", "other"} {
		for _, user := range []auth.Principal{auth.User(name), {Type: "User", Name: name, Groups: team}, {Type: "Group", Name: name}} {
			for _, host := range []string{"10.0.0.1", "10.0.0.2", "::1"} {
				requests = append(requests, auth.Request{Principal: user, Host: netip.MustParseAddr(host), Operation: auth.Read, Resource: auth.Topic})
			}
		}
	}

	readable := 0
	for range 20_000 {
		var acls []string
		for range random.IntN(6) {
			acls = append(acls, pick("ALLOW ALLOW DENY")+pick("User:a User:member User:* Group:team Group:* Role:readers")+
				pick("READ READ ALL WRITE")+pick("jobs j+ dlq.g dlq.+ dlq. * *+")+pick("* * * 10.0.0.1 10.0.0.0/8 nowhere"))
		}
		image, authorizer := imageWithACLs(t, acls), auth.Authorizer{AllowIfNoACL: random.IntN(2) == 0}
		if image.ExposingACL("dlq.g", "jobs", authorizer.AllowIfNoACL) != nil {
			continue
		}

		for _, req := range requests {
			if req.Name = "dlq.g"; !authorizer.Decide(image.ACLIndex(), &req).Allowed {
				continue
			}
			readable++
			if req.Name = "jobs"; !authorizer.Decide(image.ACLIndex(), &req).Allowed {
				t.Fatalf("%s at %s reads only the copies under %q and %+v", req.Principal, req.Host, acls, authorizer)
			}
		}
	}
	if readable < 10_000 {
		t.Errorf("only %d requests could read the copies", readable)
	}
}
