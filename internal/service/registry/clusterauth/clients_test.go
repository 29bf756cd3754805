package clusterauth

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestEmptyCredentialsAreNotTheRegistrysOwn(t *testing.T) {
	k := New(Options{Own: []kgo.Opt{kgo.Rack("own")}, Users: []kgo.Opt{kgo.Rack("users")}, Now: time.Now})
	for login, want := range map[credentials]string{{}: "users", {own: true}: "own"} {
		client, err := k.connect(login)
		if err != nil {
			t.Fatal(err)
		}
		if got := client.OptValue(kgo.Rack); got != want {
			t.Errorf("%+v: got the settings %q, want %q", login, got, want)
		}
		client.Close()
	}
}
