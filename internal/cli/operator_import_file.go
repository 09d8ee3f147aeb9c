package cli

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"strings"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/storage/foreign"
)

// The first bytes of the files that an import accepts.
const (
	ageHead      = "age-encryption.org/"
	ageArmorHead = armor.Header
	pgpArmorHead = "-----BEGIN PGP MESSAGE"
)

// importFile is what an import reads: a file, a data directory, or stdin.
type importFile struct {
	io.ReadSeeker
	head    []byte       // its first bytes
	opened  io.Closer    // nil for stdin
	dir     *foreign.Dir // nil unless it is a data directory
	decrypt []age.Identity
}

// openImport opens the file called name ("-": stdin), which the identities in the file called identity open if it is encrypted.
func (c *call) openImport(name, identity string) (*importFile, error) {
	f := &importFile{}
	if name == "-" {
		buffered := bufio.NewReader(c.Stdin)
		f.head, _ = buffered.Peek(64)
		f.ReadSeeker = &pipe{from: buffered}
	} else if dir, err := c.openDataDir(name); dir != nil || err != nil {
		return dir, err
	} else {
		file, err := os.Open(name)
		if err != nil {
			return nil, usagef("Error opening the file: %w", err)
		}
		f.opened, f.ReadSeeker, f.head = file, file, make([]byte, 64)
		n, err := io.ReadFull(file, f.head)
		f.head = f.head[:n]
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			return nil, usagef("Error reading the file: %w", err)
		}
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			return nil, usagef("Error reading the file: %w", err)
		}
	}
	return f, f.open(identity)
}

// open has f give what is in it, if it is encrypted.
func (f *importFile) open(identity string) error {
	armored := bytes.HasPrefix(f.head, []byte(ageArmorHead))
	switch {
	case bytes.HasPrefix(f.head, []byte(pgpArmorHead)), len(f.head) > 0 && f.head[0]&0x80 != 0: // every packet of OpenPGP begins so
		return usagef("The file is encrypted for a PGP key: decrypt it on the way, 'gpg -d FILE | vault operator import -'")
	case !armored && !bytes.HasPrefix(f.head, []byte(ageHead)):
		return nil
	case identity == "":
		return usagef("The file is encrypted for an age key: name the file with the private key, -identity=FILE")
	}
	text, err := os.Open(identity)
	if err != nil {
		return usagef("Error opening the private key: %w", err)
	}
	defer text.Close()
	if f.decrypt, err = age.ParseIdentities(text); err != nil {
		return usagef("Error reading the private key: %s holds no key of age", identity)
	}
	f.ReadSeeker = &decrypted{from: f.ReadSeeker, keys: f.decrypt, armored: armored}
	_, err = f.Seek(0, io.SeekStart)
	return err
}

// export says whether the file is an export, and not a snapshot.
func (f *importFile) export() bool { return f.decrypt != nil || bytes.HasPrefix(f.head, []byte("{")) }

// sealing reads how a snapshot or data directory is sealed.
func (f *importFile) sealing() (foreign.Sealing, error) {
	if f.dir != nil {
		return f.dir.Sealing()
	}
	return foreign.ReadSeal(f)
}

// Close closes the file.
func (f *importFile) Close() error {
	if f.opened == nil {
		return nil
	}
	return f.opened.Close()
}

// pipe is a stream that can be read once.
type pipe struct {
	from io.Reader
	read bool
}

func (p *pipe) Read(b []byte) (int, error) {
	p.read = true
	return p.from.Read(b)
}

// Seek succeeds until something was read.
func (p *pipe) Seek(int64, int) (int64, error) {
	if p.read {
		return 0, errors.New("stdin cannot be read twice: name a file")
	}
	return 0, nil
}

// decrypted is the content of a file of age.
type decrypted struct {
	from    io.ReadSeeker
	keys    []age.Identity
	armored bool
	plain   io.Reader
	used    bool
}

func (d *decrypted) Read(b []byte) (int, error) {
	d.used = true
	return d.plain.Read(b)
}

// Seek goes back to the beginning, whatever is asked.
func (d *decrypted) Seek(int64, int) (int64, error) {
	if d.plain != nil && !d.used {
		return 0, nil
	}
	if _, err := d.from.Seek(0, io.SeekStart); err != nil {
		return 0, err
	}
	var from io.Reader = d.from
	if d.armored {
		from = armor.NewReader(from)
	}
	plain, err := age.Decrypt(from, d.keys...)
	if err != nil {
		if strings.Contains(err.Error(), "no identity matched") {
			return 0, usagef("The private key does not open the file: it was encrypted for another")
		}
		return 0, usagef("Error decrypting the file: %w", err)
	}
	d.plain, d.used = plain, false
	return 0, nil
}
