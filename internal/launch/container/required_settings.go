package container

import (
	"fmt"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config"
)

// missingVariable returns the message of Confluent's image for a missing variable.
func missingVariable(variable string) error {
	return fmt.Errorf("%s is required.\nCommand [/usr/local/bin/dub ensure %s] FAILED !", variable, variable)
}

// check validates the environment. Errors use the wording of Confluent's image where it has one.
func check(env Environ, kind Kind) error {
	if kind == ZooKeeperReplacement || kind.isClient() {
		return nil
	}
	if err := rejectQuotes(env); err != nil {
		return err
	}

	controllerOnly := kind == KRaft && !isBroker(env)
	switch {
	case controllerOnly && env.has("KAFKA_ADVERTISED_LISTENERS"):
		return fmt.Errorf("KAFKA_ADVERTISED_LISTENERS is not supported on a KRaft controller.")
	case controllerOnly && !env.has("KAFKA_LISTENERS"):
		return missingVariable("KAFKA_LISTENERS")
	case !controllerOnly && kind != Single && !env.has("KAFKA_ADVERTISED_LISTENERS") && !env.has("KAFKA_LISTENERS"):
		return missingVariable("KAFKA_ADVERTISED_LISTENERS")
	}
	return nil
}

// rejectQuotes rejects quoted values. Environment lists in Compose files and `docker run --env-file` preserve the
// quotes, and Kafka's resulting error would be misleading.
func rejectQuotes(env Environ) error {
	for _, name := range env.names() {
		key, ok := propertyOf(name)
		// A password may really begin and end with a quote, and the error would print it.
		if d, known := config.Broker(key); !ok || (!known && name != zooKeeperConnect) || d.Sensitive() {
			continue
		}

		value := strings.TrimSpace(env[name])
		last := len(value) - 1
		quoted := last > 0 && value[0] == value[last] && strings.ContainsRune(`"'`, rune(value[0]))
		if quoted {
			return fmt.Errorf("%s=%s contains literal quotes; use %s=%s", name, value, name, value[1:last])
		}
	}
	return nil
}

// isBroker reports whether KAFKA_PROCESS_ROLES contains the broker role.
func isBroker(e Environ) bool { return isOneOf("broker", e["KAFKA_PROCESS_ROLES"]) }

// secretsDir is where the images of Confluent and Apache look for stores and their passwords.
const secretsDir = "/etc/kafka/secrets/"

// readSecrets converts the store and password file names that both images use (KAFKA_SSL_KEYSTORE_FILENAME and so on)
// into broker properties.
func readSecrets(props map[string]string, read func(path string) ([]byte, error)) error {
	for name, key := range map[string]string{
		"ssl.keystore.filename": "ssl.keystore.location", "ssl.truststore.filename": "ssl.truststore.location",
	} {
		if file := props[name]; file != "" {
			props[key] = secretsDir + file
		}
		delete(props, name)
	}

	for name, key := range map[string]string{
		"ssl.keystore.credentials": "ssl.keystore.password", "ssl.key.credentials": "ssl.key.password",
		"ssl.truststore.credentials": "ssl.truststore.password",
	} {
		if file := props[name]; file != "" {
			secret, err := read(secretsDir + file)
			if err != nil {
				return fmt.Errorf("%s: %w", variableOf(name), err)
			}
			props[key] = strings.Trim(string(secret), "\r\n")
		}
		delete(props, name)
	}
	return nil
}
