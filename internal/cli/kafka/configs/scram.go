package configs

import (
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
)

// scramSaltBytes is the length of a generated salt. The tool salts the password itself, so the password is never sent
// to the cluster (KIP-554).
const scramSaltBytes = 24

var scramValue = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:iterations=(-?[0-9]*),)?password=(.*)$`) })

// alterSCRAM sets and deletes a user's credentials. set and remove name mechanisms, and values has the option's text for each in
// set.
func (t *configsTool) alterSCRAM(user string, set, remove []string, values map[string]string) error {
	req := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
	for _, mechanism := range remove {
		d := kmsg.NewAlterUserSCRAMCredentialsRequestDeletion()
		d.Name, d.Mechanism = user, scramNumber(mechanism)
		req.Deletions = append(req.Deletions, d)
	}
	for _, mechanism := range set {
		u, err := scramUpsertion(user, mechanism, values[mechanism])
		if err != nil {
			return err
		}
		req.Upsertions = append(req.Upsertions, u)
	}

	resp, err := adminclient.Call[*kmsg.AlterUserSCRAMCredentialsResponse](t.admin, "alterUserScramCredentials", req)
	if err != nil {
		return java.ExecutionFailed(err)
	}
	for _, r := range resp.Results {
		if err := java.BrokerError(r.ErrorCode, r.ErrorMessage); err != nil {
			return java.ExecutionFailed(err)
		}
	}
	return nil
}

// scramNumber returns the protocol's number for a mechanism: 1 for SCRAM-SHA-256 and 2 for SCRAM-SHA-512.
func scramNumber(name string) int8 { return int8(1 + slices.Index(scramNames(), name)) }

// minScramIterations is the lowest iteration count that Kafka accepts, and the default.
const minScramIterations = 4096

// scramUpsertion parses "iterations=8192,password=secret" and salts the password.
func scramUpsertion(user, mechanism, value string) (upsertion kmsg.AlterUserSCRAMCredentialsRequestUpsertion, err error) {
	match := scramValue().FindStringSubmatch(value)
	if match == nil {
		return upsertion, java.IllegalArgument("Invalid credential property " + strings.ReplaceAll(mechanism, "-", "_") + "=" + value)
	}
	iterationsText, password := match[1], match[2]

	iterations := minScramIterations
	if iterationsText != "" && iterationsText != "-1" {
		if iterations, err = strconv.Atoi(iterationsText); err != nil {
			return upsertion, java.NumberFormat(iterationsText)
		}
	}
	if iterations < minScramIterations {
		return upsertion, java.IllegalArgument(fmt.Sprintf("Iterations %d is less than the minimum %d required for %s",
			iterations, minScramIterations, mechanism))
	}

	if password == "" { // an empty password would let anyone authenticate
		return upsertion, java.ExecutionFailed(&java.Exception{
			Class: java.ErrorsPackage + "UnacceptableCredentialException", Text: "Password must not be empty",
		})
	}

	upsertion = kmsg.NewAlterUserSCRAMCredentialsRequestUpsertion()
	upsertion.Name, upsertion.Mechanism, upsertion.Iterations = user, scramNumber(mechanism), int32(iterations)
	upsertion.Salt = make([]byte, scramSaltBytes)
	_, _ = rand.Read(upsertion.Salt) // crypto/rand.Read never returns an error
	if mechanism == "SCRAM-SHA-256" {
		upsertion.SaltedPassword, err = pbkdf2.Key(sha256.New, password, upsertion.Salt, iterations, sha256.Size)
	} else {
		upsertion.SaltedPassword, err = pbkdf2.Key(sha512.New, password, upsertion.Salt, iterations, sha512.Size)
	}
	return upsertion, err
}

// describeUsersOrClients prints quotas, followed by SCRAM credentials unless clients or the default user are selected.
func (t *configsTool) describeUsersOrClients() error {
	if err := t.describeQuotas(); err != nil {
		return err
	}

	if slices.Contains(t.types, entityClients) || slices.Contains(t.names, "") {
		return nil
	}

	req := kmsg.NewPtrDescribeUserSCRAMCredentialsRequest()
	for _, name := range t.names {
		u := kmsg.NewDescribeUserSCRAMCredentialsRequestUser()
		u.Name = name
		req.Users = append(req.Users, u)
	}

	resp, err := adminclient.Call[*kmsg.DescribeUserSCRAMCredentialsResponse](t.admin, "describeUserScramCredentials", req)
	if err == nil {
		err = java.BrokerError(resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		return java.ExecutionFailed(err)
	}
	for _, r := range resp.Results {
		t.printSCRAM(r)
	}
	return nil
}

// printSCRAM prints a user's SCRAM credentials. Like Kafka's tool, it skips users that have none.
func (t *configsTool) printSCRAM(result kmsg.DescribeUserSCRAMCredentialsResponseResult) {
	const resourceNotFound = 91
	if result.ErrorCode == resourceNotFound {
		return
	}

	if err := java.BrokerError(result.ErrorCode, result.ErrorMessage); err != nil {
		class := java.ExceptionClass(err)
		t.env.Outln("Error retrieving SCRAM credential configs for user-principal '" + result.User + "': " +
			class[strings.LastIndexByte(class, '.')+1:] + ": " + err.Error())
		return
	}

	slices.SortFunc(result.CredentialInfos, func(a, b kmsg.DescribeUserSCRAMCredentialsResponseResultCredentialInfo) int {
		return int(b.Mechanism) - int(a.Mechanism) // the order in Kafka's recorded output
	})
	infos := make([]string, len(result.CredentialInfos))
	for i, c := range result.CredentialInfos {
		name := "UNKNOWN"
		if n := int(c.Mechanism) - 1; n >= 0 && n < len(scramNames()) {
			name = scramNames()[n]
		}
		infos[i] = fmt.Sprintf("%s=iterations=%d", name, c.Iterations)
	}
	t.env.Outln("SCRAM credential configs for user-principal '" + result.User + "' are " + strings.Join(infos, ", "))
}
