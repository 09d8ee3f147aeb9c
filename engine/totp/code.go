package totp

import (
	"context"
	"crypto/subtle"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pquerna/otp"
	"github.com/pquerna/otp/hotp"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// usePrefix: use/<name> is what codes of a key have been tried, JSON.
const usePrefix = "use/"

// Guesses are limited as those of passwords are: so many wrong codes in a row, and none counts for a while.
const (
	guesses = 5
	pause   = 15 * time.Minute
)

// use is what codes of a key have been tried. It is stored, so that a code counts once on all nodes.
type use struct {
	Steps []int64 `json:"steps,omitempty"` // the periods since 1970 whose codes were used, as far as they may come again
	Wrong int     `json:"wrong,omitempty"` // codes in a row
	Last  int64   `json:"last,omitempty"`  // Unix time of the last wrong one
}

// current is the code of this moment. It includes its period, because a token that may read codes often may not read the key.
type current struct {
	Code    string `json:"code"`
	Period  int64  `json:"period" help:"Seconds between two codes."`
	Expires int64  `json:"expire_time" help:"Unix time at which the next code replaces this one."`
}

type checked struct {
	Valid bool `json:"valid"`
}

// code is the code of a period.
func (k *key) code(step int64) (string, error) {
	code, err := hotp.GenerateCodeCustom(k.Secret, uint64(step), hotp.ValidateOpts{Digits: otp.Digits(k.Digits), Algorithm: algorithm(k.Algorithm)})
	if err != nil {
		return "", fmt.Errorf("totp: make code: %w", err)
	}
	return code, nil
}

// named is the key that req names, or an error that says there is none.
func named(ctx context.Context, req *engine.Request) (*key, error) {
	k, found, err := load(ctx, req)
	if err == nil && !found {
		err = engine.Invalidf("unknown key: %s", req.Data.String("name"))
	}
	return k, err
}

func readCode(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	k, err := named(ctx, req)
	if err != nil {
		return nil, err
	}
	step := time.Now().Unix() / k.Period
	code, err := k.code(step)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: current{Code: code, Period: k.Period, Expires: (step + 1) * k.Period}}, nil
}

// checkCode says whether a code counts. Of two requests with the same code one commits, and the other is refused.
func checkCode(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	code := strings.ReplaceAll(req.Data.String("code"), " ", "")
	if code == "" {
		return nil, engine.Invalidf("the code value is required")
	}
	k, err := named(ctx, req)
	if err != nil {
		return nil, err
	}
	place := usePrefix + req.Data.String("name")
	var u use
	if _, err := storage.GetJSON(ctx, req.Storage, place, &u); err != nil {
		return nil, fmt.Errorf("totp: read used codes: %w", err)
	}
	now := time.Now()
	if u.Wrong >= guesses && now.Before(time.Unix(u.Last, 0).Add(pause)) {
		return nil, engine.Errorf(engine.TooMany, "too many wrong codes: none is checked until %s", time.Unix(u.Last, 0).Add(pause).UTC().Format(time.RFC3339))
	}
	valid, err := u.try(k, code, now)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: checked{valid}}, storage.PutJSON(req.Storage, place, u)
}

// try notes a code, and says whether it counts.
func (u *use) try(k *key, code string, now time.Time) (bool, error) {
	step := now.Unix() / k.Period
	u.Steps = slices.DeleteFunc(u.Steps, func(used int64) bool { return used < step-k.Skew })
	again := false
	for at := max(0, step-k.Skew); at <= step+k.Skew; at++ {
		want, err := k.code(at)
		if err != nil {
			return false, err
		}
		if subtle.ConstantTimeCompare([]byte(want), []byte(code)) != 1 {
			continue
		}
		if !slices.Contains(u.Steps, at) {
			*u = use{Steps: append(u.Steps, at)}
			return true, nil
		}
		again = true
	}
	if again {
		return false, engine.Invalidf("code already used; wait until the next time period")
	}
	if now.Sub(time.Unix(u.Last, 0)) >= pause {
		u.Wrong = 0
	}
	u.Wrong, u.Last = u.Wrong+1, now.Unix()
	return false, nil
}
