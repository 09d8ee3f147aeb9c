package vaultpkisecret

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/client/throttle"
	"github.com/strongroom/strongroom/internal/operator/vaultclient"
)

// If a role sets generate_lease, the server revokes each certificate with its lease, and so with the token that requested it.

// revocationInterval is the longest time between two checks of a certificate with a lease.
const revocationInterval = time.Minute

// isLeaseKnown is false for a certificate that was issued before statuses recorded leases.
func isLeaseKnown(status *v1beta1.VaultPKISecretStatus) bool {
	return status.LeaseSerialNumber != "" && status.LeaseSerialNumber == status.SerialNumber
}

func isLeased(status *v1beta1.VaultPKISecretStatus) bool {
	return isLeaseKnown(status) && status.Leased
}

func mayBeLeased(status *v1beta1.VaultPKISecretStatus) bool {
	return !isLeaseKnown(status) || status.Leased
}

// upgradeCheckInterval is for a certificate whose lease is not known. Most have none, and the tokens that requested them usually
// expire soon after the upgrade. So the checks become rarer, and spread out.
func (k *Kind) upgradeCheckInterval(now time.Time) time.Duration {
	k.firstCheck.CompareAndSwap(0, now.Unix())
	interval := min(max(now.Sub(time.Unix(k.firstCheck.Load(), 0))/10, revocationInterval), time.Hour)
	return interval - rand.N(interval/4)
}

// leaseCheck is the result of checking a certificate's lease.
type leaseCheck struct {
	wait    time.Duration // until the next check; 0: replace the certificate
	revoked bool
}

// checkLease checks a certificate that may have a lease, and keeps the lease's token alive.
func (k *Kind) checkLease(ctx context.Context, login vaultclient.Login, pki *v1beta1.VaultPKISecret) (leaseCheck, error) {
	revoked, err := k.isRevoked(ctx, login, pki)
	if err != nil {
		return leaseCheck{}, err
	}
	if revoked {
		return leaseCheck{revoked: true}, nil
	}
	if !isLeased(&pki.Status) {
		return leaseCheck{wait: k.upgradeCheckInterval(time.Now())}, nil
	}

	var check leaseCheck
	err = k.Pool.Do(ctx, login, func(ctx context.Context, client *vaultclient.Client) error {
		lives, err := client.KeepLeaseOwner(ctx, pki.Status.VaultClientMeta)
		check.wait = min(lives/2, checkInterval(client))
		return err
	})
	return check, err
}

func checkInterval(client *vaultclient.Client) time.Duration {
	return min(max(client.CheckInterval(), leastWait), revocationInterval)
}

// isRevoked asks the server, because the operator is not told when someone revokes a token or a lease.
func (k *Kind) isRevoked(ctx context.Context, login vaultclient.Login, pki *v1beta1.VaultPKISecret) (bool, error) {
	response, err := k.Pool.ReadPublic(ctx, login, pki.Spec.Namespace, issuedAt(pki)+"/cert/"+pki.Status.SerialNumber)
	if _, refused := errors.AsType[*vaultclient.Refused](err); refused {
		return false, nil // the certificate is not stored, or a gateway blocks the path
	}
	if err != nil || response == nil {
		return false, err
	}

	revokedAt, _ := response.Data["revocation_time"].(json.Number)
	return revokedAt != "" && revokedAt != "0", nil
}

// leaseGoodFor returns the time until a tenth of the lease is left. It returns longest unless the lease expires before the certificate.
func leaseGoodFor(status *v1beta1.VaultPKISecretStatus, now time.Time) time.Duration {
	const rounding = 2 * time.Second
	duration := throttle.Seconds(status.LeaseDuration)
	expiry := time.Unix(status.LastRotation, 0).Add(duration)
	expiresFirst := duration > 0 && expiry.Add(rounding).Before(time.Unix(status.Expiration, 0))
	if !isLeased(status) || !expiresFirst {
		return longest
	}
	return max(expiry.Add(-duration/10).Sub(now), 0)
}
