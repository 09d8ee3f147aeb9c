package importexport

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"strings"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// These headers identify encrypted files.
const (
	ageHeader      = "age-encryption.org/"
	ageArmorHeader = armor.Header
	pgpArmorHeader = "-----BEGIN PGP MESSAGE"
)

// importFile is the input of an import: a file, a data directory, or stdin.
type importFile struct {
	io.ReadSeeker
	head       []byte            // the first bytes of the input
	closer     io.Closer         // nil for stdin
	dir        *vaultstorage.Dir // nil unless the input is a data directory
	identities []age.Identity
}

// openImport opens the named file or data directory, or stdin if name is "-". An encrypted input is decrypted with the age keys
// in the file named by identity.
func openImport(c *cli.Call, name, identity string) (_ *importFile, err error) {
	f := &importFile{}
	if name == "-" {
		buffered := bufio.NewReader(c.Stdin)
		f.head, _ = buffered.Peek(64)
		f.ReadSeeker = &cli.OneShotReader{Source: buffered}
		return f, f.setUpDecryption(identity)
	}

	dir, err := openDataDir(c, name)
	if err != nil {
		return nil, err
	}
	if dir != nil {
		return dir, nil
	}

	file, err := os.Open(name)
	if err != nil {
		return nil, cli.Usagef("Error opening the file: %w", err)
	}
	defer func() {
		if err != nil {
			_ = file.Close()
		}
	}()
	f.ReadSeeker = file
	f.closer = file

	f.head = make([]byte, 64)
	n, err := io.ReadFull(file, f.head)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, cli.Usagef("Error reading the file: %w", err)
	}
	f.head = f.head[:n]

	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return nil, cli.Usagef("Error reading the file: %w", err)
	}
	return f, f.setUpDecryption(identity)
}

// setUpDecryption makes f return plaintext if the input is encrypted with age. It rejects input that is encrypted with PGP.
func (f *importFile) setUpDecryption(identity string) error {
	armored := bytes.HasPrefix(f.head, []byte(ageArmorHeader))
	isAge := armored || bytes.HasPrefix(f.head, []byte(ageHeader))
	isPGPPacket := len(f.head) > 0 && f.head[0]&0x80 != 0 // the high bit is set in the first byte of every OpenPGP packet
	switch {
	case isPGPPacket || bytes.HasPrefix(f.head, []byte(pgpArmorHeader)):
		return cli.Usagef("The file is encrypted with PGP: decrypt it in a pipe, such as 'gpg -d FILE | vault operator import -'")
	case !isAge:
		return nil
	case identity == "":
		return cli.Usagef("The file is encrypted with age: pass the private key with -identity=FILE")
	}

	identityFile, err := os.Open(identity)
	if err != nil {
		return cli.Usagef("Error opening the private key: %w", err)
	}
	defer identityFile.Close()

	f.identities, err = age.ParseIdentities(identityFile)
	if err != nil {
		return cli.Usagef("Error reading the private key: %s does not contain an age key", identity)
	}

	f.ReadSeeker = &ageReader{source: f.ReadSeeker, identities: f.identities, armored: armored}
	_, err = f.Seek(0, io.SeekStart) // starts the decryption, which checks the key
	return err
}

func (f *importFile) isExport() bool {
	isEncrypted := f.identities != nil
	isJSON := bytes.HasPrefix(f.head, []byte("{"))
	return isEncrypted || isJSON
}

// readSealInfo reads the seal configuration of a snapshot or data directory.
func (f *importFile) readSealInfo() (vaultstorage.SealInfo, error) {
	if f.dir != nil {
		return f.dir.SealInfo()
	}
	return vaultstorage.ReadSeal(f)
}

func (f *importFile) Close() error {
	if f.closer == nil {
		return nil
	}
	return f.closer.Close()
}

type ageReader struct {
	source     io.ReadSeeker
	identities []age.Identity
	armored    bool
	plaintext  io.Reader
	started    bool
}

func (d *ageReader) Read(b []byte) (int, error) {
	d.started = true
	return d.plaintext.Read(b)
}

// Seek ignores its arguments and rewinds to the start.
func (d *ageReader) Seek(int64, int) (int64, error) {
	if d.plaintext != nil && !d.started {
		return 0, nil
	}
	if _, err := d.source.Seek(0, io.SeekStart); err != nil {
		return 0, err
	}

	var ciphertext io.Reader = d.source
	if d.armored {
		ciphertext = armor.NewReader(ciphertext)
	}
	plaintext, err := age.Decrypt(ciphertext, d.identities...)
	if err != nil {
		if strings.Contains(err.Error(), "no identity matched") {
			return 0, cli.Usagef("The private key cannot decrypt the file: the file was encrypted for a different key")
		}
		return 0, cli.Usagef("Error decrypting the file: %w", err)
	}

	d.plaintext = plaintext
	d.started = false
	return 0, nil
}
