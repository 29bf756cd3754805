package mirror

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/exposure"
	"github.com/brolga-io/brolga/internal/model/health"
)

// assessSettings compares a broker with brolga's defaults. value returns a setting of that broker, and false if it lacks the key.
func assessSettings(t *testing.T, code int16, value func(config.Def) (string, bool)) (*assessment, error) {
	f := startFake(t, "")
	f.ControlKey(kmsg.DescribeConfigs.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		f.KeepControl()
		broker := kmsg.DescribeConfigsResponseResource{ErrorCode: code}
		for _, def := range config.BrokerDefs() {
			if v, ok := value(def); ok {
				broker.Configs = append(broker.Configs, kmsg.DescribeConfigsResponseResourceConfig{Name: def.Name, Value: &v})
			}
		}
		resp := r.ResponseKind().(*kmsg.DescribeConfigsResponse)
		resp.Resources = append(resp.Resources, broker)
		return resp, nil, true
	})
	a := &assessment{tool: &tool{source: f.log.cluster}}
	return a, a.checkSettings()
}

func TestEveryVisibleSettingIsCompared(t *testing.T) {
	a, err := assessSettings(t, 0, func(config.Def) (string, bool) { return "other", true })
	check(t, err)
	for _, def := range config.BrokerDefs() {
		reported := slices.ContainsFunc(a.all, func(f health.Finding) bool { return f.Subject == "setting "+def.Name })
		if want := config.VisibleToClients(def.Name); reported != want {
			t.Errorf("%s: reported is %t, want %t", def.Name, reported, want)
		}
	}
}

func TestUnreadSettingsAreUnknown(t *testing.T) {
	const lacking = "transaction.max.timeout.ms"
	defaults := func(def config.Def) (string, bool) {
		return def.Default, !def.Own && !def.Internal && def.Name != lacking
	}
	a, err := assessSettings(t, 0, defaults)
	check(t, err)
	if len(a.all) != 1 || !strings.HasSuffix(a.all[0].Summary, "unknown, because a broker hides or lacks them: "+lacking+".") {
		t.Errorf("got %v, want only that %s is unknown", a.all, lacking)
	}
	if a, err = assessSettings(t, kerr.ClusterAuthorizationFailed.Code, defaults); err == nil {
		t.Fatal("a denied request must fail")
	}
	for _, source := range []settings{a.sourceSettings, {exposure.AllowEveryoneKey: {hidden}}} {
		var found findings
		found.compareAuthorizers(health.Critical, health.Notice, source, source)
		if len(found.all) == 0 || !strings.Contains(found.all[0].Summary, "unknown whether resources without ACLs") {
			t.Errorf("%v: got %v", source, found.all)
		}
	}
}

func TestAdvisedACLsCloseNoResource(t *testing.T) {
	topic := func(name string) acl {
		return acl{Resource: kmsg.ACLResourceTypeTopic, Pattern: kmsg.ACLResourcePatternTypeLiteral, Name: name}
	}
	group := acl{Resource: kmsg.ACLResourceTypeGroup, Pattern: kmsg.ACLResourcePatternTypePrefixed, Name: "a; b"}
	existing := []acl{topic("ab"), topic("a"), topic("a"), topic(" c"), group, {Resource: kmsg.ACLResourceTypeCluster}}
	narrow := "prefixed --group='a; b'|literal --topic=ab --topic=a"
	for everyone, want := range map[string]string{
		"false": "literal --group='*'|literal --topic='*'", "true": narrow, hidden: narrow, "false or true": narrow, "": narrow,
	} {
		a := assessment{tool: &tool{source: &cluster{}}}
		if everyone != "" {
			a.sourceSettings = settings{exposure.AllowEveryoneKey: strings.Split(everyone, " or ")}
		}
		a.adviseGrants(existing, "admin.properties")
		var got []string
		for _, f := range a.all {
			_, resources, _ := strings.Cut(f.Remedy, "--resource-pattern-type ")
			got = append(got, resources)
		}
		if strings.Join(got, "|") != want {
			t.Errorf("%s: got %q, want %s", cmp.Or(everyone, unknown), got, want)
		}
	}
}
