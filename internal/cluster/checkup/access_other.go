//go:build !unix

package checkup

import "os"

func checkAccess(path string, _ bool) error {
	_, err := os.Stat(path)
	return err
}
