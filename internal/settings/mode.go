package settings

import (
	"errors"
	"io/fs"
	"strconv"
	"strings"
)

// ParseMode parses file permissions. A string is octal. A number is taken at its value, as in Vault's sinks: 256 in JSON and 0400 in HCL
// are the same mode.
//
// The exception is a number that makes sense only as octal without the leading zero. Read as decimal, 440 would let the group write, and
// 640 is not a mode at all. guessed reports this case.
func ParseMode(text string, number bool) (mode fs.FileMode, guessed bool, err error) {
	n, err := strconv.ParseUint(text, 0, 32)
	isDecimal := number && err == nil && text[0] != '0'
	looksOctal := n > 0o777 || n == 400 || n == 440 || n == 444 || n == 500
	guessed = isDecimal && looksOctal

	if !number || guessed {
		n, err = strconv.ParseUint(strings.TrimPrefix(text, "0o"), 8, 32)
	}
	if err != nil || n > 0o777 {
		return 0, false, errors.New("must be a file mode such as 0640")
	}
	return fs.FileMode(n), guessed, nil
}

// Mode decodes file permissions with ParseMode.
func (d *Decoder) Mode(to *fs.FileMode) Setter {
	return func(f Field) error {
		parseAndWarn := func(text string) (fs.FileMode, error) {
			mode, guessed, err := ParseMode(text, f.Number)
			isDecimal := f.Number && !strings.HasPrefix(text, "0")
			othersCanWrite := mode&0o022 != 0
			if guessed {
				d.Warnf("%s at %s is written as a decimal number, but is read as octal: write \"0%s\"", f.Name, f.At, text)
			} else if isDecimal && othersCanWrite {
				d.Warnf("%s at %s is read as decimal, not octal, and so gives other users write access: "+
					"if that is intended, write \"%04o\"", f.Name, f.At, uint32(mode))
			}
			return mode, err
		}
		return Parsed(to, parseAndWarn)(f)
	}
}
