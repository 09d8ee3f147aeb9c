package unseal

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// sharesReplaced is a warning because an auto seal keeps opening the cluster: nobody would try the shares until they are the last seal left.
const sharesReplaced = " From now on, only the key shares that were valid when the snapshot was taken can unseal the cluster and decrypt new snapshots. If you have rekeyed since the snapshot was taken, the restore undoes that rekey: use the older shares to rekey again. " +
	"If the older shares are lost, move the data to a new cluster with \"vault operator export\" while this cluster is unsealed."

// CheckRestore compares the seals of a snapshot with those of the running cluster, which a restore replaces too.
// Running nodes keep their keys, so a seal that is gone would otherwise show only at the next restart.
// It returns a warning if the seals differ, or the key shares may. Where several seals are in use, it refuses a snapshot that no configured seal opens, unless force is set.
func (s *sealManager) CheckRestore(ctx context.Context, snapshot seal.Config, force bool) (warning string, err error) {
	current, _ := s.stored()
	configured := s.Seals()
	several, same := configured.byConsent(current) || configured.byConsent(snapshot), sameSeals(current, snapshot)
	if same && (!several || !snapshot.Auto()) || reflect.DeepEqual(current, snapshot) {
		return "", nil
	}
	key, err := s.UnsealKey(ctx, snapshot)
	clear(key)
	opens := err == nil
	differ := fmt.Sprintf("%s (%s) with the snapshot's (%s).", seal.ReplacedByRestore, current.Describe(), snapshot.Describe())
	var shares string
	if snapshot.SharesUnseal() && !sameShares(current, snapshot) {
		shares = sharesReplaced
	}
	switch {
	case same && opens && shares != "":
		return seal.ReplacedByRestore + " with the snapshot's." + shares, nil
	case same && (opens || sameShares(current, snapshot)):
		return "", nil
	case opens:
		return differ + " One of this node's seals can unseal the restored data. To enroll the configured seals again, run \"vault operator seals apply\" with the snapshot's key shares." + shares, nil
	case !several:
		return fmt.Sprintf("%s After a restart, the cluster needs %s. You can then migrate to a different seal.", differ, describeNeeds(snapshot)), nil
	case force:
		return fmt.Sprintf("%s After a restart, the cluster needs %s. To keep the configured seals, run \"vault operator seals apply\" with the snapshot's key shares before any node restarts.", differ, describeNeeds(snapshot)), nil
	}
	return "", engine.Invalidf("none of this node's auto seals can decrypt the snapshot, so nothing was changed. After a restore and a restart, the cluster would need %s. "+
		"To restore the snapshot anyway, add -force. Then run \"vault operator seals apply\" with the snapshot's key shares before any node restarts", describeNeeds(snapshot))
}

// sameSeals reports whether a and b have the same seals with the same keys, as far as their stored forms say.
func sameSeals(a, b seal.Config) bool {
	left, right := a.AllCopies(), b.AllCopies()
	return len(left) == len(right) && !slices.ContainsFunc(left, func(p seal.Copy) bool {
		return !slices.ContainsFunc(right, func(q seal.Copy) bool { return p.Name == q.Name && p.Type == q.Type && p.Key == q.Key })
	})
}

// sameShares reports whether a and b have the very same shamir copy. Today's shares then open both.
func sameShares(a, b seal.Config) bool {
	return slices.ContainsFunc(a.Copies, func(p seal.Copy) bool {
		return p.Type == seal.Shamir && slices.ContainsFunc(b.Copies, func(q seal.Copy) bool { return slices.Equal(p.Sealed, q.Sealed) })
	})
}

func describeNeeds(c seal.Config) string {
	shares := fmt.Sprintf("%d of the %d key shares that were valid when the snapshot was taken", c.Threshold, c.Shares)
	switch {
	case c.Type == seal.Shamir:
		return shares
	case c.SharesUnseal():
		return shares + ", or one of these seals: " + c.Describe()
	case c.Type == seal.Multi:
		return "one of these seals: " + c.Describe()
	}
	return "the seal " + c.Describe() + " with the key that this seal used when the snapshot was taken"
}
