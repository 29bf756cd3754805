package provision

import (
	"bytes"
	"embed"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"text/template"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/model/auth"
)

//go:embed files
var templates embed.FS

// clientFiles are readable only by their owner, because they contain the administrator's password.
var clientFiles = []string{"client.properties", "client.py", "client.js", "client.go", "kcat.conf"}

// write writes the files that refer to certificates and passwords.
func (d *Directory) write(opts Options) error {
	values := map[string]any{
		"Dir": d.path, "CA": strings.TrimSpace(d.authority), "User": AdminUser, "Password": d.logins[AdminUser],
		"Bootstrap": opts.bootstrap(), "Host": opts.Hosts[0], "DataDir": opts.DataDir, "Plain": d.plain(), "Scram": d.scram(),
	}
	if len(opts.Ports) > 0 {
		values["Port"] = opts.Ports[0]
		values["Advertised"] = net.JoinHostPort(opts.Hosts[0], strconv.Itoa(opts.Ports[0]))
	}

	for _, name := range clientFiles {
		text, err := render(name, values)
		if err == nil {
			err = createFile(d.file(filepath.Join("clients", name)), text, secret)
		}
		if err != nil {
			return err
		}
	}
	if err := replaceFile(d.file(filepath.Join("clients", "ca.pem")), []byte(d.authority), public); err != nil {
		return err
	}

	for node := 1; node <= d.nodes; node++ {
		if err := d.writeNode(nodeDir(node), values); err != nil {
			return err
		}
	}

	// A renewal follows a run that was complete (see Make), so it does not add the following files.
	if opts.DataDir == "" || d.Renewed {
		return nil
	}
	values["Settings"] = d.Properties("SASL_SSL")
	for _, name := range []string{"server.properties", "docker-compose.yml", "docker-compose-multiple-kafka.yml"} {
		text, err := render(name, values)
		if err == nil {
			err = createFile(d.file(name), text, secret)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// writeNode writes the files of a node, except its key. Nodes after the first get copies of the first node's files,
// which may have been edited.
func (d *Directory) writeNode(dir string, values map[string]any) error {
	if err := replaceFile(d.file(filepath.Join(dir, "ca.pem")), []byte(d.authority), public); err != nil {
		return err
	}

	// The tools in a container also need client.properties.
	for _, name := range []string{"jaas.conf", "client.properties"} {
		text, err := textfile.Read(d.file(filepath.Join(nodeDir(1), name)))
		if err != nil {
			text, err = render(name, values) // normally, there is no file to copy yet
		}
		if err == nil {
			err = createFile(d.file(filepath.Join(dir, name)), text, public)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// render executes the embedded template for a file.
func render(name string, values any) ([]byte, error) {
	t, err := template.New(name+".tmpl").Option("missingkey=error").Funcs(template.FuncMap{
		"continued": func(text string) string { return strings.ReplaceAll(text, "\n", "\\n\\\n") }, // line continuation in Java properties
	}).ParseFS(templates, "files/"+name+".tmpl")
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	err = t.Execute(&b, values)
	return b.Bytes(), err
}

// plain returns the JAAS entry for users. Their passwords are in the configuration, so it also works with existing data
// directories.
func (d *Directory) plain() string {
	return auth.JAAS{Module: auth.PlainModule, Options: map[string]string{"user_" + AdminUser: d.logins[AdminUser]}}.String()
}

// scram returns the JAAS entry with which nodes authenticate to each other.
func (d *Directory) scram() string {
	return auth.JAAS{Module: auth.ScramModule, Options: map[string]string{"username": NodeUser, "password": d.logins[NodeUser]}}.String()
}

// Properties returns the settings of a node whose clients and brokers use a listener with the
// protocol SASL_SSL, as lines of server.properties. Controllers may have listeners of their own.
func (d *Directory) Properties(listener string, controllers ...string) string {
	return d.NodeProperties(1, listener, controllers...)
}

// NodeProperties is like Properties, but uses the private key of the given node instead of the first.
func (d *Directory) NodeProperties(node int, listener string, controllers ...string) string {
	var b strings.Builder
	line := func(key, value string) { fmt.Fprintf(&b, "%s=%s\n", key, value) }
	line("ssl.keystore.type", "PEM")
	line("ssl.keystore.location", d.Certificate(node))
	line("ssl.truststore.type", "PEM")
	line("ssl.truststore.location", d.file(filepath.Join(nodeDir(node), "ca.pem")))
	line("sasl.enabled.mechanisms", strings.Join(Mechanisms(), ","))
	line("sasl.mechanism.inter.broker.protocol", auth.ScramSHA512)
	prefix := func(name string) string { return "listener.name." + strings.ToLower(name) + "." }
	line(prefix(listener)+"plain.sasl.jaas.config", d.plain())
	line(prefix(listener)+"scram-sha-512.sasl.jaas.config", d.scram())
	if len(controllers) > 0 {
		line("sasl.mechanism.controller.protocol", auth.ScramSHA512)
	}
	for _, name := range controllers {
		line(prefix(name)+"sasl.enabled.mechanisms", auth.ScramSHA512)
		line(prefix(name)+"scram-sha-512.sasl.jaas.config", d.scram())
	}
	line("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
	line("super.users", "User:"+NodeUser+";User:"+AdminUser)
	return b.String()
}

// Clients returns the directory with the files for clients.
func (d *Directory) Clients() string { return d.file("clients") }

// Certificate returns the path of the file with the key and certificate of a node. Nodes are numbered from 1.
func (d *Directory) Certificate(node int) string {
	return d.file(filepath.Join(nodeDir(node), "node.pem"))
}

// ClientProperties returns the settings with which a Java client connects as the administrator.
func (d *Directory) ClientProperties() map[string]string {
	login := auth.JAAS{Module: auth.PlainModule, Options: map[string]string{"username": AdminUser, "password": d.logins[AdminUser]}}
	return map[string]string{
		"security.protocol": "SASL_SSL", "sasl.mechanism": auth.Plain, "sasl.jaas.config": login.String(),
		"ssl.truststore.certificates": d.authority,
	}
}

// Mechanisms returns the SASL mechanisms that the generated configuration enables for clients.
func Mechanisms() []string { return []string{auth.Plain, auth.ScramSHA512} }

// Authorizer returns the authorizer settings of the generated configuration.
func Authorizer() *auth.Authorizer {
	return &auth.Authorizer{Super: []auth.Principal{auth.User(NodeUser), auth.User(AdminUser)}}
}
