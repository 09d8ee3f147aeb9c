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

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// usagePrefix: use/<name> stores a key's usage.
const usagePrefix = "use/"

// As with passwords, maxFailures consecutive wrong codes lock the key for lockoutDuration.
const (
	maxFailures     = 5
	lockoutDuration = 15 * time.Minute
)

// usage records a key's used codes and failed attempts. It is stored, so that no other node accepts a used code.
type usage struct {
	Steps       []int64 `json:"steps,omitempty"` // time steps whose codes were used; steps outside the skew window are dropped
	Failures    int     `json:"wrong,omitempty"` // consecutive wrong codes
	LastFailure int64   `json:"last,omitempty"`  // Unix time of the last wrong code
}

// current is the response with the current code. It includes the period, because clients often may not read the key's settings.
type current struct {
	Code    string `json:"code"`
	Period  int64  `json:"period" help:"How long each code is valid, in seconds."`
	Expires int64  `json:"expire_time" help:"Unix time at which the next code replaces this one."`
}

type checked struct {
	Valid bool `json:"valid"`
}

func (k *key) code(step int64) (string, error) {
	code, err := hotp.GenerateCodeCustom(k.Secret, uint64(step), hotp.ValidateOpts{
		Digits:    otp.Digits(k.Digits),
		Algorithm: parseAlgorithm(k.Algorithm),
	})
	if err != nil {
		return "", fmt.Errorf("totp: generate code: %w", err)
	}
	return code, nil
}

func requireKey(ctx context.Context, req *engine.Request) (*key, error) {
	k, found, err := loadKey(ctx, req)
	if err != nil {
		return k, err
	}
	if !found {
		return k, engine.Invalidf("unknown key: %s", req.Data.String("name"))
	}
	return k, nil
}

func readCode(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	k, err := requireKey(ctx, req)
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

// checkCode validates a code. If two requests send the same code concurrently, only one succeeds.
func checkCode(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	code := strings.ReplaceAll(req.Data.String("code"), " ", "")
	if code == "" {
		return nil, engine.Invalidf("the code value is required")
	}
	k, err := requireKey(ctx, req)
	if err != nil {
		return nil, err
	}

	storageKey := usagePrefix + req.Data.String("name")
	var u usage
	if _, err := storage.GetJSON(ctx, req.Storage, storageKey, &u); err != nil {
		return nil, fmt.Errorf("totp: read used codes: %w", err)
	}

	now := time.Now()
	lockedUntil := time.Unix(u.LastFailure, 0).Add(lockoutDuration)
	if u.Failures >= maxFailures && now.Before(lockedUntil) {
		return nil, engine.Errorf(engine.TooMany, "too many wrong codes: validation is blocked until %s",
			lockedUntil.UTC().Format(time.RFC3339))
	}

	valid, err := u.validate(k, code, now)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: checked{valid}}, storage.PutJSON(req.Storage, storageKey, u)
}

// validate reports whether code is valid, and records the attempt in u.
func (u *usage) validate(k *key, code string, now time.Time) (bool, error) {
	step := now.Unix() / k.Period
	u.Steps = slices.DeleteFunc(u.Steps, func(used int64) bool { return used < step-k.Skew })

	reused := false
	for candidate := max(0, step-k.Skew); candidate <= step+k.Skew; candidate++ {
		want, err := k.code(candidate)
		if err != nil {
			return false, err
		}
		if subtle.ConstantTimeCompare([]byte(want), []byte(code)) != 1 {
			continue
		}
		if !slices.Contains(u.Steps, candidate) {
			*u = usage{Steps: append(u.Steps, candidate)} // also clears the failures
			return true, nil
		}
		reused = true
	}
	if reused {
		return false, engine.Invalidf("code already used; wait until the next time period")
	}

	if now.Sub(time.Unix(u.LastFailure, 0)) >= lockoutDuration {
		u.Failures = 0
	}
	u.Failures++
	u.LastFailure = now.Unix()
	return false, nil
}
