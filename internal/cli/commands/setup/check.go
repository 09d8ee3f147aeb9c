package setup

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/keyshare"
)

// testKitKeys fails if the password or the key shares in the kit's file do not work, or if it has neither.
// It uses no login and no ceremony, so it cannot lock admin out, disturb a key holder, or leave a token behind.
func (s *clusterSetup) testKitKeys(ctx context.Context) error {
	keys, _ := keyshare.ParseKitKeys(string(s.file))
	if keys.Password == "" && keys.Shares == nil {
		return cli.Usagef("\nNobody can log in with this kit alone, because it has neither admin's password nor key shares. " +
			"Add them by hand.\nIf you keep them elsewhere, add them to a temporary copy of the kit, and check that.")
	}

	passwordProblem, err := s.testPassword(ctx, keys.Password)
	if err != nil {
		return cli.APIError("Error testing the kit's password", err)
	}

	sharesProblem, err := s.testShares(ctx, keys.Shares)
	if err != nil {
		return cli.APIError("Error testing the kit's key shares", err)
	}

	problems := slices.DeleteFunc([]string{passwordProblem, sharesProblem}, func(p string) bool { return p == "" })
	if len(problems) == 0 {
		return nil
	}
	return cli.Usagef("\nThe recovery kit has keys that do not work:\n\n  * %s\n\n"+
		"Edit the kit by hand, and run this command again. Keep old shares for the snapshots from before a rekey.",
		strings.Join(problems, "\n  * "))
}

func (s *clusterSetup) testPassword(ctx context.Context, password string) (problem string, err error) {
	if password == "" {
		s.Warn("No password was tested, because the kit has none.")
		return "", nil
	}

	var check struct{ Data struct{ Valid bool } }
	err = cli.RequestJSON(ctx, s.client, http.MethodPost, adminUser+"/check-password", map[string]string{"password": password}, &check)
	if err != nil {
		return "", err
	}
	if !check.Data.Valid {
		return fmt.Sprintf("Its password is not admin's. Write the current one after the last %q.", keyshare.PasswordLabel), nil
	}

	fmt.Fprintln(s.Stderr, "The kit's password works.")
	return "", nil
}

// testShares tolerates old shares before a complete set of current ones, because people append to a kit.
// Before an incomplete set, an invalid share may be a current one with a typo.
func (s *clusterSetup) testShares(ctx context.Context, shares []string) (problem string, err error) {
	if shares == nil {
		s.Warn("No key shares were tested, because the kit has none.")
		return "", nil
	}

	status, err := s.client.Sys().SealStatusWithContext(ctx)
	if err != nil {
		return "", err
	}

	quorum, err := s.findQuorum(ctx, shares, status.T)
	if err != nil {
		return "", err
	}
	if quorum == nil {
		return fmt.Sprintf("Its key shares are outdated, mistyped or too few: the cluster needs %d. "+
			"Write the current ones below the last \"# %s\", each after a #.", status.T, keyshare.SharesLabel), nil
	}

	var invalid []string // positions
	var current []string // without repetitions
	invalidFollowsCurrent := false
	for i, share := range shares {
		isSame := func(other string) bool { return keyshare.SameShare(share, other) }
		valid := slices.ContainsFunc(quorum, isSame)
		if !valid {
			valid, err = s.checkShares(ctx, append([]string{share}, quorum[1:]...))
			if err != nil {
				return "", err
			}
		}

		if !valid {
			invalid = append(invalid, strconv.Itoa(i+1))
			invalidFollowsCurrent = current != nil
		} else if !slices.ContainsFunc(current, isSame) {
			current = append(current, share)
		}
	}

	if invalid != nil {
		text := fmt.Sprintf("In the kit's last list of key shares, these positions are outdated or mistyped: %s. The others work.",
			strings.Join(invalid, ", "))
		if invalidFollowsCurrent || len(current) < status.N {
			return text, nil
		}

		s.Warn(text + " They are a complete set, so move the old shares to a separate file.")
		return "", nil
	}

	fmt.Fprintln(s.Stderr, "The kit's key shares work.")
	return "", nil
}

// findQuorum returns shares with which "generate-root -all-keys" would succeed, or nil.
func (s *clusterSetup) findQuorum(ctx context.Context, shares []string, threshold int) ([]string, error) {
	for _, quorum := range keyshare.CandidateQuorums(shares, threshold) {
		valid, err := s.checkShares(ctx, quorum)
		if err != nil {
			return nil, err
		}
		if valid {
			return quorum, nil
		}
	}
	return nil, nil
}

func (s *clusterSetup) checkShares(ctx context.Context, quorum []string) (valid bool, err error) {
	if slices.ContainsFunc(quorum, func(share string) bool { return keyshare.DecodeKitShare(share) == nil }) {
		return false, nil // the server would refuse the request
	}

	var check struct{ Valid bool }
	err = cli.RequestJSON(ctx, s.client, http.MethodPut, "sys/generate-root/check", map[string]any{"keys": quorum}, &check)
	return check.Valid, err
}
