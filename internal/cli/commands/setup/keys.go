package setup

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/keyshare"
)

// A new cluster's shares and password are saved in case their first output reached nobody. They never go to the
// server, whose exports and backups would keep them. The pod keeps them encrypted, and decrypting needs both the
// saved token and a random seed that expires with it.
const (
	keysFile = ".vault-setup" // in the home directory
	seedPath = "cubbyhole/setup"
)

func (s *clusterSetup) keysPath() (string, error) {
	home, err := s.HomeDir()
	return filepath.Join(home, keysFile), err
}

func (s *clusterSetup) keysCipher(seed string) (cipher.AEAD, error) {
	mac := hmac.New(sha256.New, []byte(seed))
	mac.Write([]byte(s.client.Token()))

	block, err := aes.NewCipher(mac.Sum(nil))
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

func (s *clusterSetup) saveKeys(ctx context.Context) error {
	path, err := s.keysPath()
	if err != nil {
		return err
	}

	seed := rand.Text()
	if err := s.write(ctx, seedPath, map[string]string{"seed": seed}); err != nil {
		return err
	}

	plain, err := json.Marshal(s.kit.KitKeys)
	if err != nil {
		return err
	}
	aead, err := s.keysCipher(seed)
	if err != nil {
		return err
	}
	return atomicfile.Write(path, aead.Seal(nil, nil, plain, nil), 0o600)
}

// loadKeys returns the keys that saveKeys saved in this pod with the current token.
func (s *clusterSetup) loadKeys(ctx context.Context) (keys keyshare.KitKeys, found bool, err error) {
	var stored struct{ Data struct{ Seed string } }
	found, err = s.read(ctx, seedPath, &stored)
	if !found {
		return keys, false, err
	}

	path, err := s.keysPath()
	if err != nil {
		return keys, false, err
	}
	box, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return keys, false, nil
	}
	if err != nil {
		return keys, false, cli.Usagef("Error reading the first run's keys: %w", err)
	}

	aead, err := s.keysCipher(stored.Data.Seed)
	if err != nil {
		return keys, false, err
	}
	plain, err := aead.Open(nil, nil, box, nil)
	if err != nil {
		return keys, false, cli.Usagef("Cannot decrypt the first run's keys in %s. "+
			"If you have the kit, delete that file and run this command again", path)
	}

	err = json.Unmarshal(plain, &keys)
	return keys, err == nil, err
}
