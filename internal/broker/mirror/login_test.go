package mirror

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/auth/oauth/oauthtest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestMirrorLogsInToHostedClusters(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "KEY")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	source, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	defer source.Close()
	files := Files{Dial: func(string, time.Duration) (net.Conn, error) { return net.Dial("tcp", source.ListenAddrs()[0]) }}
	for _, c := range []struct{ mechanism, jaas, response, want string }{
		{auth.MSKIAM, auth.IAMModule + " required;", `{"version":"2020_10_22"}`, "/eu-west-1/kafka-cluster/aws4_request"},
		{auth.OAuthBearer, auth.OAuthModule + " required clientId=a clientSecret=a extension_pool='p';", "", "\x01pool=p\x01\x01"},
	} {
		sent := make(chan string, 2)
		source.ControlKey(wire.APIKeySaslHandshake, func(req kmsg.Request) (kmsg.Response, error, bool) {
			sent <- req.(*kmsg.SASLHandshakeRequest).Mechanism
			return req.ResponseKind(), nil, true
		})
		source.ControlKey(wire.APIKeySaslAuthenticate, func(req kmsg.Request) (kmsg.Response, error, bool) {
			sent <- string(req.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes)
			return &kmsg.SASLAuthenticateResponse{Version: req.GetVersion(), SASLAuthBytes: []byte(c.response)}, nil, true
		})
		s, err := files.parse("m", []byte(validFile+"security.protocol=SASL_PLAINTEXT\nsasl.mechanism="+c.mechanism+"\nsasl.jaas.config="+c.jaas+
			"\nsasl.oauthbearer.token.endpoint.url="+oauthtest.Start(t, time.Hour).TokenURL()))
		if err != nil {
			t.Fatal(err)
		}
		conn, err := s.Connect("b-1.shop.kafka.eu-west-1.amazonaws.com:9098", nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if err := conn.RoundTrip(&wire.MetadataRequest{}, 9, &wire.MetadataResponse{}); err != nil {
			t.Fatal(err)
		}
		if mechanism, message := <-sent, <-sent; mechanism != c.mechanism || !strings.Contains(message, c.want) {
			t.Errorf("sent %s %q, want %s with %q", mechanism, message, c.mechanism, c.want)
		}
	}
}
