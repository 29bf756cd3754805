package clusterauth

import (
	"context"
	"errors"
	"net/netip"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/service/registry"
)

// VerifyPassword returns the mechanism with which the brokers accept a password, or registry.ErrCredentials. Unlike Authenticate, it
// is for a service that makes all its requests as the user, and so does not need the brokers to report permissions.
func (k *Cluster) VerifyPassword(ctx context.Context, name, password string) (sasl.Mechanism, error) {
	for _, mechanism := range k.mechanisms {
		login := credentials{mechanism: mechanism, user: name, secret: password}
		err := k.withSeed(ctx, login, func(ctx context.Context, broker *kgo.Broker) error {
			// Any request makes the client log in. An empty list asks for no topics, whereas nil would ask for all.
			_, err := broker.Request(ctx, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}})
			return err
		})
		if !errors.Is(err, registry.ErrCredentials) {
			return login.sasl(), err
		}
	}
	return nil, registry.ErrCredentials
}

// VerifyToken is like VerifyPassword for a bearer token. principal is "" if the brokers do not report it.
func (k *Cluster) VerifyToken(ctx context.Context, token string) (principal string, _ error) {
	err := k.withSeed(ctx, credentials{mechanism: auth.OAuthBearer, secret: token}, func(ctx context.Context, broker *kgo.Broker) error {
		resp, err := adminapi.Call[adminapi.Permissions](ctx, broker, adminapi.PermissionsOperation, adminapi.PermissionsQuery{})
		if err == nil {
			principal = resp.Principal
		} else if adminapi.IsUnsupported(err) {
			_, err = broker.Request(ctx, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}})
		}
		return err
	})
	return principal, err
}

// Bearer returns the SASL mechanism that presents a token.
func Bearer(token string) sasl.Mechanism {
	return credentials{mechanism: auth.OAuthBearer, secret: token}.sasl()
}

// withSeed calls f with a new connection to each seed broker in turn, until one accepts or rejects the login.
func (k *Cluster) withSeed(ctx context.Context, login credentials, f func(context.Context, *kgo.Broker) error) error {
	client, err := k.connect(login)
	if err != nil {
		return err
	}
	defer client.Close()

	seeds, first := client.SeedBrokers(), int(k.seed.Load())
	for attempt := range len(seeds) {
		i := (first + attempt) % len(seeds)
		ctx, cancel := context.WithTimeout(ctx, k.o.Timeout)
		err = f(ctx, seeds[i])
		cancel()
		if err == nil || isRejectedLogin(err) {
			k.seed.Store(int64(i))
			break
		}
	}
	return login.classify(err)
}

// IsSecured reports whether the cluster has an authorizer.
func (k *Cluster) IsSecured(ctx context.Context) (bool, error) {
	found, err := k.Unsecured().Permissions(ctx, netip.Addr{}, nil)
	if errors.Is(err, ErrAnonymous) || errors.Is(err, errCannotEnforce) {
		return true, nil
	}
	return err == nil && !found.Unrestricted, err
}
