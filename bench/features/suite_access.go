package features

// accessSuite has many users, each with an ACL and a quota.
func accessSuite() suite {
	acls := func(name string) step {
		return writeEach("acls.yaml", "acls:", `  - {principal: "User:`+name+`", resource: topic, name: t$I, operations: [Read]}`)
	}
	users := func(name string) step {
		return writeEach("users.yaml", "users:", "  - {name: "+name+", passwordFile: password}")
	}
	quotas := func(name string) step {
		return writeEach("quotas.yaml", "quotas:", "  - {user: "+name+", limits: {producer_byte_rate: 1000000}}")
	}
	exported := func(kind string, want amount) step {
		return eventually(sh("brolga export --only "+kind), prints("$NAME-", want))
	}
	everyUser := prints("staff-", each)

	return suite{unit: "users", small: 5,
		settings: []string{"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
			"console.allow.anonymous=true"},
		setup: all(write("password", "correct horse battery staple"), acls("staff-$I"), users("staff-$I"), quotas("staff-$I"),
			sh("brolga apply acls.yaml users.yaml quotas.yaml")),
		rows: []row{
			{"acl-list", command, nil, sh("brolga acl list"), everyUser},
			{"acl-list", tool, nil, sh("brolga kafka-acls --list" + bootstrap), everyUser},
			{"acl-list", console, nil, get("$CONSOLE/acls?limit=50"), prints("staff-", upTo(50))},
			{"user-list", command, nil, sh("brolga user list"), everyUser},
			{"user-list", console, nil, get("$CONSOLE/users"), everyUser},
			{"quota-list", tool, nil, sh("brolga kafka-configs --describe --entity-type users" + bootstrap), prints("producer_byte_rate", each)},
			{"quota-list", console, nil, get("$CONSOLE/quotas"), prints(`"user":"staff-`, each)},
			{"export-access", command, nil, sh("brolga export --only acls,users"), prints("staff-", twice)},
			{"acl-create", command, nil, sh("brolga acl create --principal shop --operation read $(seq -f --topic=$NAME-%g $N)"),
				exported("acls", each)},
			{"acl-create", tool, nil, sh("brolga kafka-acls --add --allow-principal User:shop --operation Read $(seq -f --topic=$NAME-%g $N)" +
				bootstrap), exported("acls", each)},
			{"acl-create", console, nil, forEach(post("$CONSOLE/acls", `{"resource":"TOPIC","pattern":"LITERAL","name":"$NAME-$I",`+
				`"principal":"User:shop","host":"*","operation":"READ","permission":"ALLOW"}`)), exported("acls", each)},
			{"acl-delete", command, sh("brolga acl create --principal $NAME --operation read $(seq -f --topic=$NAME-%g $N)"),
				sh("brolga acl delete --principal $NAME --yes"), exported("acls", exactly(0))},
			{"role-add", command, nil, sh("brolga role add readers $(seq -f User:$NAME-%g $N)"), exported("roles", each)},
			{"apply-acls", command, acls("$NAME-$I"), sh("brolga apply acls.yaml"), exported("acls", each)},
			{"apply-quotas", command, quotas("$NAME-$I"), sh("brolga apply quotas.yaml"), exported("quotas", each)},
			{"apply-users", command, users("$NAME-$I"), sh("brolga apply users.yaml"), exported("users", each)},
			{"user-delete", command, all(users("$NAME-$I"), sh("brolga apply users.yaml")),
				sh("brolga user delete --yes $(seq -f $NAME-%g 0 $((N-1)))"), exported("users", exactly(0))},
		},
	}
}
