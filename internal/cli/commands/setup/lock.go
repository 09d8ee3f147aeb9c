package setup

import (
	"context"
	"errors"
	"os"
	"syscall"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/sysapi"
)

// lock waits for an earlier run in this pod, which outlives an interrupted kubectl. The caller closes the file to unlock.
func (s *clusterSetup) lock(ctx context.Context) (*os.File, error) {
	dir, err := os.Open(s.dir)
	if err != nil {
		return nil, err
	}

	tryLock := func() error {
		err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return cli.Responsef("An earlier run in this pod has not finished. Keep the pod, and run this command again")
		}
		return nil // without support for locks, the server still initializes only once
	}

	if err := tryLock(); err == nil {
		return dir, nil
	}
	if err := s.await(ctx, "Waiting for an earlier run in this pod", tryLock); err != nil {
		_ = dir.Close()
		return nil, err
	}
	return dir, nil
}

// reloadTokenAndStatus notices if an earlier run initialized the cluster and logged in after this one started.
func (s *clusterSetup) reloadTokenAndStatus(ctx context.Context) (*sysapi.SealStatus, error) {
	token, err := s.Token()
	if err != nil {
		return nil, err
	}
	s.client.SetToken(token)

	status, err := sysapi.FetchStatus(ctx, s.client)
	return status, cli.APIError("The server is not ready", err)
}
