package console

import (
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestEachAddressSaysWhichClientsItIsFor(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t, func(o *Options) {
		o.Clusters[0].Listeners = []sampler.Advertised{{Host: "kafka1", Port: 19092}, {Host: "127.0.0.1", Port: 9092}}
	})

	want := []view.ClientAddress{
		{Servers: "127.0.0.1:9092", Clients: "From the broker's machine"},
		{Servers: "kafka1:19092", Clients: "From the broker's network, such as other containers"},
	}
	if got := get[view.Connect](w, "GET", "connect", nil).Addresses; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAConsoleInDockerOffersCommandsForItsContainer(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t, func(o *Options) { o.Container = "3f2a9c1b7d4e" })

	want := strings.ReplaceAll(`docker exec 3f2a9c1b7d4e brolga topic create mytopic --partitions 5 -b SERVERS
echo hello | docker exec -i 3f2a9c1b7d4e brolga produce mytopic -b SERVERS
docker exec 3f2a9c1b7d4e brolga consume mytopic -b SERVERS
`, "SERVERS", strings.Join(w.fake.ListenAddrs(), ","))
	if got := get[view.Connect](w, "GET", "connect", nil).Snippets[0].Text; got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestCommandsThatNeedCredentialsDoNotRunInTheContainer(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t, func(o *Options) { o.Container, o.Clusters[0].Protocol = "3f2a9c1b7d4e", "SSL" })

	if got := get[view.Connect](w, "GET", "connect", nil).Docker; got != nil {
		t.Errorf("got %+v, want no container", got)
	}
}
