package native

import "testing"

func TestANamedFileNeverSelectsAnotherCluster(t *testing.T) {
	s := newShell(t)
	s.expect("profile create prod -b p:1 --use", 0, "Saved")

	s.write("kcat", "metadata.broker.list=t:1\nsecurity.protocol=sasl_plaintext\nsasl.mechanisms=PLAIN\nsasl.username=u\nsasl.password=pw")
	const want = `<t:1 SASL_PLAINTEXT>org.apache.kafka.common.security.plain.PlainLoginModule required password="pw" username="u";`
	s.expect("try --command-config kcat", 0, want)
	s.expect("BROLGA_COMMAND_CONFIG=kcat try", 0, want)
	s.expect("profile create test --command-config kcat", 0, "Saved")
	s.expect("try --profile test", 0, want)

	s.write("both", "bootstrap.servers=p:1\nmetadata.broker.list=t:1")
	s.expect("try --command-config both", 1, "differ")
	s.expect("try --command-config both -b t:1", 0, "<t:1 PLAINTEXT>")

	for _, text := range []string{"bootstrap.server=t:1", "bootstrap.servers=", "spring:\n  kafka:\n    bootstrap-servers: t:1"} {
		s.write("other", text)
		s.expect("try --command-config other", 1, "is empty or unknown")
		s.expect("BROLGA_BOOTSTRAP_SERVER=e:1 try --command-config other", 1, "is empty or unknown")
		s.expect("profile create other --command-config other", 1, "is empty or unknown")
		s.expect("try --command-config other -b x:1", 0, "<x:1 PLAINTEXT>")
		s.expect("try --command-config other --profile prod", 0, "<p:1 PLAINTEXT>")
	}
}

func TestALoginFlagDoesNotSettleTheEncryption(t *testing.T) {
	s := newShell(t)
	s.write("spring", "spring.kafka.security.protocol=SASL_SSL")
	const line = "BROLGA_SASL_PASSWORD=pw try --command-config spring -b t:1 --sasl-user u"
	s.expect(line, 1, "spring.kafka.security.protocol is empty or unknown")
	s.expect(line+" --tls", 0, "<t:1 SASL_SSL>")
}
