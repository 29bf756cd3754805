package daemon

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// validatedProducer creates topic t with value validation. The function produces an int with a schema ID.
func (r *running) validatedProducer() func(id byte) error {
	client := must(kgo.NewClient(kgo.SeedBrokers(r.address()), kgo.DisableIdempotentWrite(), kgo.RecordRetries(1)))(r.t)
	r.t.Cleanup(client.Close)
	configs := map[string]*string{"confluent.value.schema.validation": new("true")}
	must(kadm.NewClient(client).CreateTopic(r.t.Context(), 1, 1, configs, "t"))(r.t)
	return func(id byte) error {
		return client.ProduceSync(r.t.Context(), &kgo.Record{Topic: "t", Value: []byte{0, 0, 0, 0, id, 2}}).FirstErr()
	}
}

func TestValidationFollowsRegistrationAndDeletion(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), anyRegistryPort)
	defer n.stop()
	produce := n.validatedProducer()
	mustEqual(t, produce(1), error(kerr.InvalidRecord))
	n.expectRegistry("", "POST /subjects/t-value/versions", 200, `"id":1`)
	mustEqual(t, produce(1), nil)
	n.expectRegistry("", "DELETE /subjects/t-value", 200, `[1]`)
	mustEqual(t, produce(1), error(kerr.InvalidRecord))
}

func TestValidationWithAnExternalRegistry(t *testing.T) {
	t.Parallel()
	other := start(t, t.TempDir(), anyRegistryPort)
	defer other.stop()
	other.expectRegistry("", "POST /subjects/t-value/versions", 200, `"id":1`)
	proxy := httputil.NewSingleHostReverseProxy(must(url.Parse(other.registryURL()))(t))
	external := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "broker" || password != "se:cret" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	defer external.Close()

	n := start(t, t.TempDir(), "confluent.schema.registry.url="+external.URL, "confluent.basic.auth.user.info=broker:se:cret")
	defer n.stop()
	produce := n.validatedProducer()
	mustEqual(t, produce(1), nil)
	mustEqual(t, produce(2), error(kerr.InvalidRecord))

	_, err := tryStart(t, t.TempDir(), "confluent.schema.registry.url=registry:8081")
	mustBeOneLine(t, err.Error(), "expected http[s]://host:port")
}
