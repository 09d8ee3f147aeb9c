package cli

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// testKitKeys fails if the password or the key shares in the kit's file do not work. It skips what the file lacks.
// It uses no login and no ceremony, so it cannot lock admin out, disturb a key holder, or leave a token behind.
func (s *clusterSetup) testKitKeys(ctx context.Context) error {
	keys, _ := parseKitKeys(string(s.file))

	passwordProblem, err := s.testPassword(ctx, keys.Password)
	if err != nil {
		return apiError("Error testing the kit's password", err)
	}
	sharesProblem, err := s.testShares(ctx, keys.Shares)
	if err != nil {
		return apiError("Error testing the kit's key shares", err)
	}

	problems := slices.DeleteFunc([]string{passwordProblem, sharesProblem}, func(p string) bool { return p == "" })
	if len(problems) == 0 {
		return nil
	}
	return usagef("\nThe recovery kit has keys that do not work:\n\n  * %s\n\n"+
		"Edit the kit by hand, and run this command again. Keep old shares for the snapshots from before a rekey.",
		strings.Join(problems, "\n  * "))
}

func (s *clusterSetup) testPassword(ctx context.Context, password string) (problem string, err error) {
	if password == "" {
		return "", nil
	}

	var check struct{ Data struct{ Valid bool } }
	err = requestJSON(ctx, s.client, http.MethodPost, adminUser+"/check-password", map[string]string{"password": password}, &check)
	if err != nil {
		return "", err
	}
	if !check.Data.Valid {
		return fmt.Sprintf("Its password is not admin's. Write the current one after the last %q.", passwordLabel), nil
	}

	fmt.Fprintln(s.Stderr, "The kit's password works.")
	return "", nil
}

// testShares tolerates old shares before the current ones, because people append to a kit.
func (s *clusterSetup) testShares(ctx context.Context, shares []string) (problem string, err error) {
	if shares == nil {
		return "", nil
	}

	status, err := s.client.Sys().GenerateRootStatusWithContext(ctx)
	if err != nil {
		return "", err
	}

	quorum, err := s.findQuorum(ctx, shares, status.Required)
	if err != nil {
		return "", err
	}
	if quorum == nil {
		return fmt.Sprintf("Its key shares are outdated, mistyped or too few: the cluster needs %d. "+
			"Write the current ones below the last \"# %s\", each after a #.", status.Required, sharesLabel), nil
	}

	var old, wrong []string // positions
	foundValid := false
	for i, share := range shares {
		valid := slices.ContainsFunc(quorum, func(other string) bool { return sameShare(share, other) })
		if !valid {
			valid, err = s.checkShares(ctx, append([]string{share}, quorum[1:]...))
			if err != nil {
				return "", err
			}
		}

		switch {
		case valid:
			foundValid = true
		case foundValid:
			wrong = append(wrong, strconv.Itoa(i+1))
		default:
			old = append(old, strconv.Itoa(i+1))
		}
	}

	const invalidAt = "In the kit's last list of key shares, these positions are outdated or mistyped: %s."
	if wrong != nil {
		return fmt.Sprintf(invalidAt, strings.Join(slices.Concat(old, wrong), ", ")), nil
	}
	if old != nil {
		s.complain(ansiYellow, fmt.Sprintf(invalidAt+" The others work. Correct them, or move them to a separate file.", strings.Join(old, ", ")))
		return "", nil
	}

	fmt.Fprintln(s.Stderr, "The kit's key shares work.")
	return "", nil
}

// findQuorum returns shares with which "generate-root -all-keys" would succeed, or nil.
func (s *clusterSetup) findQuorum(ctx context.Context, shares []string, threshold int) ([]string, error) {
	for _, quorum := range candidateQuorums(shares, threshold) {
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
	if slices.ContainsFunc(quorum, func(share string) bool { return decodeKitShare(share) == nil }) {
		return false, nil // the server would refuse the request
	}

	var check struct{ Valid bool }
	err = requestJSON(ctx, s.client, http.MethodPut, "sys/generate-root/check", map[string]any{"keys": quorum}, &check)
	return check.Valid, err
}
