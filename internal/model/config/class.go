package config

import (
	"slices"
	"strings"
)

// checkClass rejects Java classes that are not built in, because ignoring a policy, an authorizer or a principal
// builder would weaken security. Classes that only affect reporting or tuning are accepted and ignored.
func checkClass(def Def, value string) error {
	if value == "" && def.Type != Class {
		return nil
	}

	// A case that does not return rejects the class.
	switch def.Name {
	case "principal.builder.class":
		if value == def.Default {
			return nil
		}
	case "authorizer.class.name":
		if slices.Contains(authorizers, value) {
			return nil
		}
	case "replica.selector.class":
		if value == "org.apache.kafka.common.replica.RackAwareReplicaSelector" || value == "org.apache.kafka.common.replica.LeaderSelector" {
			return nil
		}
	case "sasl.server.callback.handler.class", "sasl.login.callback.handler.class",
		"sasl.oauthbearer.jwt.retriever.class", "sasl.oauthbearer.jwt.validator.class":
		if name, ok := strings.CutPrefix(value, oauthPackage); ok && slices.Contains(oauthClasses[def.Name], name) {
			return nil
		}
	case "alter.config.policy.class.name", "create.topic.policy.class.name", "client.quota.callback.class",
		"ssl.engine.factory.class", "sasl.client.callback.handler.class", "sasl.login.class":
		// No class is accepted for these keys.
	case "group.consumer.assignors":
		for _, name := range SplitList(value) {
			if _, ok := ConsumerAssignor(name); !ok {
				return invalidValue(def.Name, name, "Class cannot be found")
			}
		}
		return nil
	default:
		return nil
	}

	return invalidValue(def.Name, value, "Class "+value+" could not be found.")
}

// oauthClasses are the OAUTHBEARER classes that have built-in equivalents. The classes in the "secured" package are
// from Kafka 3.1 to 3.3.
var oauthClasses = map[string][]string{
	"sasl.server.callback.handler.class": {
		"OAuthBearerValidatorCallbackHandler", "secured.OAuthBearerValidatorCallbackHandler",
		"internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler",
	},
	"sasl.login.callback.handler.class": {
		"OAuthBearerLoginCallbackHandler", "secured.OAuthBearerLoginCallbackHandler",
		"internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler",
	},
	"sasl.oauthbearer.jwt.retriever.class": {"DefaultJwtRetriever", "ClientCredentialsJwtRetriever", "FileJwtRetriever",
		"JwtBearerJwtRetriever"},
	"sasl.oauthbearer.jwt.validator.class": {"DefaultJwtValidator", "BrokerJwtValidator"},
}

const oauthPackage = "org.apache.kafka.common.security.oauthbearer."
